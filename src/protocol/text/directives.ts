/** Classifies the settings of servers by name, and compares their values. Source: config.c of Redis and Valkey. */

const renamed = new Map([
  ['lua-time-limit', 'busy-reply-threshold'],
  ['primaryauth', 'masterauth'],
  ['primaryuser', 'masteruser'],
  ['commandlog-execution-slower-than', 'slowlog-log-slower-than'],
  ['commandlog-slow-execution-max-len', 'slowlog-max-len'],
]);

/** One name for all aliases of a setting. */
export function canonicalName(given: string): string {
  const name = given.toLowerCase();
  if (name.endsWith('_cpulist')) return name.replaceAll('_', '-');
  return renamed.get(name) ?? name.replace('slave', 'replica').replace('ziplist', 'listpack');
}

/** Modules choose their own names, so this goes by the words in them. */
export function isSecretSetting(name: string): boolean {
  return /(?:pass|pwd|auth|token|[-_.]key|apikey|seed)$|passw|passphrase|secret|credential/i.test(name);
}

const ofOneNode = [
  /(?:^|-)(?:port|bind|dir|cpulist)$/,
  /(?:file|filename|dirname)$/,
  /^(?:cluster-announce-|replica-announce-|unixsocket)/,
  /^(?:replicaof|bind-source-addr|availability-zone|syslog-ident)$/,
];

/** True for ports, files, addresses and the like. Takes a canonical name. */
export function belongsToOneNode(name: string): boolean {
  return ofOneNode.some((pattern) => pattern.test(name));
}

/** A whole number with an optional unit, such as 2gb; NaN for other text. */
export function numberIn(value: string): number {
  const [, digits, unit = '', binary] = /^(-?\d+)([kmg]?)(b?)$/.exec(value.toLowerCase()) ?? [];
  return Number(digits) * (binary ? 1024 : 1000) ** ['', 'k', 'm', 'g'].indexOf(unit);
}

/** Equal for values that mean the same. A server may accept further spellings. */
export function canonicalValue(name: string, value: string): string {
  if (isSecretSetting(name) || name === 'masteruser') return value;
  if (name === 'notify-keyspace-events') return [...new Set(value)].sort().join('');
  const text = name === 'client-output-buffer-limit' ? value.replace('slave', 'replica') : value;
  return text.replace(/\S+/g, (word) => (Number.isSafeInteger(numberIn(word)) ? `${numberIn(word)}` : word));
}
