#!/usr/bin/env node
// Usage: node compare-fields.mjs OLD NEW      (the output of --json, or of --events if OLD ends in .events)
// Prints each field of OLD that NEW lacks or has with another type, and exits with 1 if there is one. Values are not compared,
// nor are steps and findings of a kind that NEW does not have.
import { readFileSync } from 'node:fs';

const [oldFile, newFile] = process.argv.slice(2);
const byChance = ['waiting', 'progress', 'retrying', 'giving-way', 'paced', 'note', 'keys-moved'];
// The changelog has an upgrade step for each of these fields.
const removed = ['goOn'];

function fieldsOf(file) {
  const fields = new Map();
  const add = (path, value) => {
    const type = value === null ? 'null' : Array.isArray(value) ? 'list' : typeof value;
    if (type !== 'null' || !fields.has(path)) fields.set(path, type);
    if (type === 'list') for (const item of value) add(`${path}[]`, item);
    if (type !== 'object') return;
    if (value.kind) fields.set(`${path}.kind`, 'string');
    for (const [name, item] of Object.entries(value))
      if (!removed.includes(name)) add(`${path}${value.kind ? `(${value.kind})` : ''}.${name}`, item);
  };
  const text = readFileSync(file, 'utf8');
  if (!oldFile.endsWith('.events')) add('document', JSON.parse(text));
  else
    for (const event of text
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line)))
      if (!byChance.includes(event.type)) add(event.type, event);
  return fields;
}

const now = fieldsOf(newFile);
for (const [path, type] of fieldsOf(oldFile)) {
  if (path.includes(')') && !now.has(`${path.slice(0, path.lastIndexOf(')'))}).kind`)) continue;
  if (now.has(path) && (now.get(path) === type || [type, now.get(path)].includes('null'))) continue;
  console.log(now.has(path) ? `${path}: was ${type}, is ${now.get(path)}` : `${path}: gone`);
  process.exitCode = 1;
}
