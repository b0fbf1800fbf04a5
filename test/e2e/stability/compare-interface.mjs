#!/usr/bin/env node
// Usage: node compare-interface.mjs OLD_MANIFEST NEW_MANIFEST      (oclif.manifest.json of two versions)
//        node compare-interface.mjs OLD_INDEX NEW_INDEX      (src/index.ts of two versions: the package's exports)
// Prints incompatible changes, one per line, and exits with 1 if there are any. Additions are compatible unless they are
// required. Texts (summaries, examples, help groups) are not compared.
import { readFileSync } from 'node:fs';

const [oldFile, newFile] = process.argv.slice(2);
if (newFile === undefined) {
  console.error('Usage: compare-interface.mjs OLD NEW, both oclif.manifest.json or both src/index.ts');
  process.exit(2);
}
const found = [];
const read = (file) => readFileSync(file, 'utf8');
const show = (value) => (value === undefined ? 'none' : JSON.stringify(value));
const missing = (before = [], after = []) => before.filter((item) => !after.includes(item));

if (!read(oldFile).startsWith('{')) compareExports(read(oldFile), read(newFile));
else compareManifests(JSON.parse(read(oldFile)), JSON.parse(read(newFile)));
for (const line of found) console.log(line);
if (found.length === 0) console.log('No incompatible changes.');
process.exitCode = found.length === 0 ? 0 : 1;

/** Looks commands up by alias too: a renamed command may keep its old name as an alias. */
function compareManifests({ commands: before }, { commands: after }) {
  const byName = new Map();
  for (const command of Object.values(after))
    for (const name of [...(command.aliases ?? []), ...(command.hiddenAliases ?? []), command.id])
      byName.set(name, command);
  for (const [id, old] of Object.entries(before)) {
    for (const name of [...(old.aliases ?? []), ...(old.hiddenAliases ?? [])])
      if (!byName.has(name)) found.push(`command ${id}: alias ${name} was removed`);
    const now = byName.get(id);
    if (now === undefined) found.push(`command ${id}: removed`);
    else compareCommand(id, old, now);
  }
}

function compareCommand(id, old, now) {
  // Commands that are not strict accept extra arguments, here addresses.
  if (!old.strict && now.strict) found.push(`command ${id}: no longer accepts extra arguments`);
  if (old.enableJsonFlag && !now.enableJsonFlag) found.push(`command ${id}: --json was removed`);
  compareArguments(id, Object.entries(old.args ?? {}), Object.entries(now.args ?? {}));
  const flags = new Map();
  for (const [name, flag] of Object.entries(now.flags ?? {}))
    for (const alias of [name, ...(flag.aliases ?? [])]) flags.set(alias, { name, flag });
  const chars = new Map();
  for (const { name, flag } of flags.values())
    for (const char of [flag.char, ...(flag.charAliases ?? [])]) if (char) chars.set(char, name);
  for (const [name, flag] of Object.entries(old.flags ?? {})) {
    const where = `command ${id}, --${name}`;
    for (const alias of flag.aliases ?? [])
      if (!flags.has(alias)) found.push(`${where}: alias --${alias} was removed`);
    const same = flags.get(name);
    if (same === undefined) {
      found.push(`${where}: removed`);
      continue;
    }
    for (const char of [flag.char, ...(flag.charAliases ?? [])])
      if (char && chars.get(char) !== same.name)
        found.push(
          `${where}: -${char} ${chars.has(char) ? `now means --${chars.get(char)}` : 'was removed'}`,
        );
    compareFlag(where, flag, same.flag);
  }
  for (const [name, flag] of Object.entries(now.flags ?? {}))
    if (flag.required && !old.flags?.[name]?.required)
      found.push(`command ${id}, --${name}: is now required`);
}

function compareFlag(where, old, now) {
  if (old.type !== now.type) found.push(`${where}: type changed from ${old.type} to ${now.type}`);
  if (JSON.stringify(old.default) !== JSON.stringify(now.default))
    found.push(`${where}: default changed from ${show(old.default)} to ${show(now.default)}`);
  if (old.options === undefined && now.options !== undefined)
    found.push(`${where}: now accepts only ${now.options.join(', ')}`);
  if (now.options !== undefined)
    for (const option of missing(old.options, now.options))
      found.push(`${where}: no longer accepts ${option}`);
  if (old.allowNo && !now.allowNo) found.push(`${where}: --no-... was removed`);
  if (old.multiple && !now.multiple) found.push(`${where}: can no longer be repeated`);
  if (old.delimiter !== undefined && old.delimiter !== now.delimiter)
    found.push(`${where}: delimiter changed from ${show(old.delimiter)} to ${show(now.delimiter)}`);
  if (!old.hidden && now.hidden) found.push(`${where}: is now hidden`);
  for (const other of missing(now.dependsOn, old.dependsOn)) found.push(`${where}: now requires --${other}`);
  for (const other of missing(now.exclusive, old.exclusive))
    found.push(`${where}: can no longer be used with --${other}`);
}

/** Compares arguments by position. */
function compareArguments(id, old, now) {
  for (const [index, [name, arg]] of old.entries()) {
    const other = now[index]?.[1];
    if (other === undefined) found.push(`command ${id}: argument ${name} was removed`);
    else {
      if (other.options !== undefined)
        for (const option of arg.options === undefined
          ? ['other values']
          : missing(arg.options, other.options))
          found.push(`command ${id}, argument ${name}: no longer accepts ${option}`);
      if (other.required && !arg.required) found.push(`command ${id}, argument ${name}: is now required`);
    }
  }
  for (const [name, arg] of now.slice(old.length))
    if (arg.required) found.push(`command ${id}: new required argument ${name}`);
}

/** Compares names and kinds (type or value). Signatures are left to the type checker. */
function compareExports(before, after) {
  const now = exportsOf(after);
  for (const [name, kind] of exportsOf(before)) {
    if (!now.has(name)) found.push(`export ${name}: removed`);
    else if (kind === 'value' && now.get(name) === 'type') found.push(`export ${name}: is now only a type`);
  }
}

function exportsOf(text) {
  const names = new Map();
  for (const [, type, list] of text.matchAll(/export\s+(type\s+)?\{([^}]*)\}/g))
    for (const item of list
      .split(',')
      .map((word) => word.trim())
      .filter(Boolean)) {
      const name = item
        .replace(/^type\s+/, '')
        .split(/\s+as\s+/)
        .at(-1);
      names.set(name, type || item.startsWith('type ') ? 'type' : 'value');
    }
  return names;
}
