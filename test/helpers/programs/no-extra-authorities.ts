/**
 * Keeps NODE_EXTRA_CA_CERTS from the thousands of processes that the tests start: what they trust must not
 * depend on the machine. Tests that download packages find its value in TRIB_NPM_CA_CERTS.
 */
const { env } = process;
if (env['NODE_EXTRA_CA_CERTS'] !== undefined) env['TRIB_NPM_CA_CERTS'] = env['NODE_EXTRA_CA_CERTS'];
delete env['NODE_EXTRA_CA_CERTS'];
