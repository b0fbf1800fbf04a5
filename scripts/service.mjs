// The entry point of the image: runs `trib up` for other containers and for the host; see docs/local-clusters.md.
// Arguments are its flags, or directives as redis-server takes them: --maxmemory 100mb. With --health, it is the
// health check.
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

const root = join(createRequire(import.meta.url).resolve('trib/package.json'), '..');
const trib = join(root, 'bin/run.js');
/** Has the result of `trib up` while the cluster runs. */
const readyFile = join(tmpdir(), 'trib-service.json');
const { env } = process;

/** The variables that can give the nodes their password. Other images use the last two. */
const passwordVariables = ['VALKEYCLI_AUTH', 'REDISCLI_AUTH', 'VALKEY_PASSWORD', 'REDIS_PASSWORD'];
const password = passwordVariables.map((name) => env[name]).find(Boolean);
// trib and the health check read only the variables of the clients.
if (password) env.REDISCLI_AUTH = password;

const readJson = (file) => JSON.parse(readFileSync(file, 'utf8'));

function refuse(message) {
  console.error(message);
  process.exit(2);
}

/** Groups the arguments by option. `text` is the option as a line of redis.conf. */
function optionsIn(words) {
  const options = [];
  for (const word of words) {
    const [, name, separator, value] = /^--([\w.-]+)(?:([= ])(.*))?$/s.exec(word) ?? [];
    if (name !== undefined) options.push({ name: name.toLowerCase(), values: [], text: name });
    const option =
      options.at(-1) ??
      refuse(
        'Arguments begin with a flag or a directive, such as --maxmemory 100mb. For a file, use --config FILE.',
      );
    const next = name === undefined ? word : value;
    if (next === undefined) continue;
    option.values.push(next);
    option.text += ` ${separator === ' ' ? next : JSON.stringify(next)}`;
  }
  return options;
}

/** Returns the flags of `trib up` as pairs, and the directives as lines. */
function translate(words) {
  const known = readJson(join(root, 'oclif.manifest.json')).commands.up.flags;
  const flags = [];
  const files = [];
  const lines = [];
  let announceIp;
  for (const { name, values, text } of optionsIn(words)) {
    const value = values.length === 0 ? undefined : values.join(' ');
    const hasRules = name === 'user' && value?.includes(' ');
    if (['detach', 'askpass', 'json', 'events', 'quiet', 'help'].includes(name))
      refuse(
        `The image takes no --${name}. It takes directives of redis.conf, and the flags of trib up that describe the cluster.`,
      );
    if (name === 'include') announceIp = announcedIn(value) ?? announceIp;
    if (name === 'cluster-announce-ip') announceIp = announced(value ?? '');
    else if (name === 'config' && value) files.push(`include ${JSON.stringify(value)}`);
    else if (name === 'pass' && value) lines.push(`requirepass ${JSON.stringify(value)}`);
    else if (Object.hasOwn(known, name) && !hasRules) flags.push([name, value]);
    else lines.push(text === 'save' ? 'save ""' : text);
  }
  // As a flag, this default would override files and directives.
  const timeout = flags.some(([name]) => name === 'node-timeout') ? [] : ['cluster-node-timeout 15000'];
  return { flags: [...defaultsBeside(flags, announceIp), ...flags], lines: [...timeout, ...files, ...lines] };
}

/** Adapts a value of cluster-announce-ip to --announce. Undefined: the default. */
function announced(host) {
  // Clients take these for the machine on which they run.
  if (['', '0.0.0.0', '::'].includes(host)) return '127.0.0.1';
  if (!host.includes('_')) return host;
  console.error('[WARNING] A hostname cannot have "_", so the nodes announce their IP address.');
  return undefined;
}

/** The cluster-announce-ip of a file, which counts like the argument. trib reports a file that it cannot read. */
function announcedIn(file) {
  let text;
  try {
    text = readFileSync(file, 'utf8');
  } catch {
    return undefined;
  }
  const host = [...text.matchAll(/^\s*cluster-announce-ip[ \t]+["']?([^\s"']*)/gim)].at(-1)?.[1];
  return host === undefined ? undefined : announced(host);
}

function defaultsBeside(flags, announceIp) {
  const given = new Map(flags);
  const bind = given.get('bind') ?? '0.0.0.0 -::*';
  const own = Object.values(networkInterfaces())
    .flat()
    .find(({ family, internal }) => family === 'IPv4' && !internal);
  return Object.entries({
    masters: env.MASTERS,
    replicas: env.REPLICAS,
    port: env.PORT,
    bind,
    announce: announceIp ?? (/(?:^|[ ,])(?:0\.0\.0\.0|\*)/.test(bind) && (own?.address ?? '127.0.0.1')),
  }).filter(([name, value]) => value && !given.has(name));
}

/** Exits if a variable of another image asks for protection that the cluster would not have. */
function refuseIgnoredProtection(flags) {
  const hasTls = flags.some(([name]) => name === 'tls');
  for (const [name, value] of Object.entries(env)) {
    const [, setting] = /^(?:REDIS|VALKEY)_(.+)$/.exec(name) ?? [];
    const ignores = `This image does not read ${name}.`;
    if (setting === 'TLS_ENABLED' && !hasTls && !/^(no|false|off|0|)$/i.test(value))
      refuse(`${ignores} For TLS, give it the argument --tls.`);
    if (setting === 'PASSWORD_FILE' && value && !password)
      refuse(`${ignores} Give it the password in REDIS_PASSWORD.`);
    if (/^(ARGS|EXTRA_FLAGS)$/.test(setting) && /--(requirepass|user|aclfile|tls-)/.test(value))
      refuse(`${ignores} Give it these directives as arguments.`);
  }
}

function serve(words) {
  // The arguments can have passwords: hide them here, and pass directives through a pipe.
  process.title = 'trib service';
  rmSync(readyFile, { force: true });
  const { flags, lines } = translate(words);
  refuseIgnoredProtection(flags);
  const passwords = optionsIn(words).filter(({ name }) => name === 'requirepass' || name === 'pass');
  if (password && passwords.some(({ values }) => values[0] !== password))
    refuse('The arguments and the environment have different passwords. Give only one of them.');
  const other = passwordVariables.slice(2).find((name) => env[name] && env[name] !== password);
  if (other) refuse(`${other} differs from another password in the environment. Give only one of them.`);
  if (env.INITIAL_PORT) console.error('[WARNING] This image ignores INITIAL_PORT. Use PORT.');
  const args = flags.map(([name, value]) => (value === undefined ? `--${name}` : `--${name}=${value}`));
  const up = spawn(process.execPath, [trib, 'up', '--events', ...args, '--config=-'], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  // If trib refuses a flag, it exits without reading.
  up.stdin.on('error', () => {}).end(lines.join('\n'));
  createInterface(up.stdout).on('line', (line) => {
    const event = JSON.parse(line);
    if (['note', 'failed'].includes(event.type))
      console.error(`${event.message}\n${event.hint ?? ''}`.trim());
    if (event.type !== 'finished' || event.processes === undefined) return;
    writeFileSync(readyFile, line);
    console.log('The cluster is ready.');
  });
  for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => up.kill(signal));
  up.on('close', (code) => {
    rmSync(readyFile, { force: true });
    process.exitCode = up.killed ? 0 : (code ?? 1);
  });
}

function isHealthy() {
  if (!existsSync(readyFile)) return false;
  const { addresses, sentinels, processes, user, tls } = readJson(readyFile);
  // A password from the arguments is not saved, so the nodes cannot be asked.
  if (user !== undefined && !password) return processes.every(({ pid }) => existsSync(`/proc/${pid}`));
  const access = [
    ...(user === undefined ? [] : ['--user', user]),
    ...(tls === undefined ? [] : ['--tls', '--cacert', tls.cacert, '--cert', tls.cert, '--key', tls.key]),
  ];
  // Behind mapped ports, the nodes announce addresses that work only outside the container.
  const seeds = sentinels?.[0] ?? addresses.join(',');
  const wait = [trib, 'wait', seeds, '--timeout', '1000', ...access];
  return spawnSync(process.execPath, wait, { stdio: 'inherit' }).status === 0;
}

if (process.argv[2] === '--health') process.exitCode = isHealthy() ? 0 : 1;
else serve(process.argv.slice(2));
