/**
 * Reads, compares and writes the rules of ACL users, which each version words in its own way. Rules contain hashes of
 * passwords, and must not be shown. Source: acl.c ACLDescribeUser.
 */
import type { ServerVersion } from './server-replies.ts';

/** One character for each byte. A selector, with its parentheses, is one rule. */
export type Rules = readonly string[];

/** The commands in each category of one server. */
export type Categories = ReadonlyMap<string, ReadonlySet<string>>;

function lacksChannelRules({ major, minor }: ServerVersion): boolean {
  return major === 6 && minor < 2;
}

/** Parses a line of ACL LIST, without the rules that only repeat a default. */
export function parseUser(line: Buffer, version: ServerVersion): [string, Rules] {
  const [, name = '', text = ''] = /^user ([^ ]*) (.*)$/s.exec(line.latin1Slice()) ?? [];
  const words: Rules = text.match(/\((?:[^ ]+ )*?[+-][^ ]*\)|[^ ]+/g) ?? [];
  const rules = words.filter((rule) => !['sanitize-payload', 'resetchannels', 'alldbs'].includes(rule));
  return [Buffer.from(name, 'latin1').toString(), lacksChannelRules(version) ? [...rules, '&*'] : rules];
}

/** The arguments of ACL SETUSER that replace a user. A server that cannot restrict it as much refuses them all. */
export function replacingRules(rules: Rules, version: ServerVersion): Buffer[] {
  const isImplied = lacksChannelRules(version) && rules.includes('&*');
  const words = isImplied ? rules.filter((rule) => rule !== '&*') : ['resetchannels', ...rules];
  return ['reset', ...words].map((word) => Buffer.from(word, 'latin1'));
}

const patterns = {
  state: /^(?:on|off|skip-sanitize-payload)$/,
  passwords: /^(?:#|nopass$)/,
  keys: /^[~%]/,
  channels: /^&/,
  commands: /^[+-]/,
  selectors: /^\(/,
  other: /^(?!resetchannels$|alldbs$)/,
};

export type UserPart = keyof typeof patterns;
const parts = Object.keys(patterns) as UserPart[];

export function rulesAbout(part: UserPart, rules: Rules): string[] {
  return rules.filter((rule) => parts.find((each) => patterns[each].test(rule)) === part);
}

/** The parts in which two users would differ on a server with these categories. */
export function differingParts(a: Rules, b: Rules, categories: Categories): UserPart[] {
  return parts.filter((part) => {
    const [left, right] = [rulesAbout(part, a), rulesAbout(part, b)];
    if (left.join(' ') === right.join(' ')) return false;
    if (part === 'commands') return !allowSameCommands(left, right, categories);
    if (part === 'selectors') return !(covers(left, right, categories) && covers(right, left, categories));
    return left.sort().join(' ') !== right.sort().join(' ');
  });
}

function covers(selectors: Rules, others: Rules, categories: Categories): boolean {
  return others.every((other) =>
    selectors.some((one) => differingParts(rulesIn(one), rulesIn(other), categories).length === 0),
  );
}

function rulesIn(selector: string): Rules {
  return selector.slice(1, -1).split(' ');
}

function allowSameCommands(a: Rules, b: Rules, categories: Categories): boolean {
  const known = [...categories.values()].flatMap((commands) => [...commands]);
  const containers = new Set(known.filter((name) => name.includes('|')).map(parentOf));
  // "@all" stands for the commands of modules that are loaded later, and an unknown category for its commands.
  const named = [...a, ...b].map((rule) => rule.slice(1)).filter((name) => !categories.has(name));
  return [...new Set([...known, ...named])].every(
    (name) => containers.has(name) || allows(a, name, categories) === allows(b, name, categories),
  );
}

function parentOf(command: string): string {
  return command.replace(/\|.*/, '');
}

/** `command`: as in rules, "config|get". The last rule that concerns it decides. */
export function allows(rules: Rules, command: string, categories: Categories): boolean {
  const parent = parentOf(command);
  const listed = [...categories.values()].some((commands) => commands.has(command)) ? command : parent;
  const concerns = (name: string): boolean =>
    ['@all', command, parent].includes(name) || categories.get(name)?.has(listed) === true;
  return rules.findLast((rule) => patterns.commands.test(rule) && concerns(rule.slice(1)))?.[0] === '+';
}
