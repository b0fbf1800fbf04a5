/** The count and the tables of `trib keys`. Pipes get plain numbers, with the name last, since it may have spaces. */

import type { Session } from '../../cli/session.ts';
import { noRows, tableOf } from '../../cli/views/report.ts';
import { type Column, columns } from '../../cli/views/terminal/columns.ts';
import { byteCount } from '../../core/byte-count.ts';
import { counted } from '../../core/counted.ts';
import { roughly } from '../../core/duration.ts';
import type { BigKey, HeatMethod, HeavyKey, HotKey, KeyReport, PrefixRow } from '../../plan/key-reports.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { escapedName } from './names.ts';
import { sumOf } from './prefixes.ts';

const maxRowsOnTerminal = 40;
const barWidth = 20;

export function reportLines({ count, biggest, prefixes }: KeyReport, session: Session): string[] {
  const tables = [
    ...(biggest ? [ofBiggest(biggest, session)] : []),
    ...(prefixes ? [ofPrefixes(prefixes, session)] : []),
  ];
  if (tables.length === 0) return [String(count)];
  if (!session.isTerminal) return tables.flatMap((table) => ['', ...tableOf(table, session)]).slice(1);
  if (count === 0) return ['No keys.'];
  const total = `${counted(count, 'key')}${prefixes ? `, an estimated ${byteCount(sumOf(prefixes).bytes)}` : ''} in all`;
  return [...tables.flatMap((table) => [...columns(table, session, 0), '']), total];
}

const heatHeads: Record<HeatMethod, string> = {
  hotkeys: 'CPU-US/S',
  'hotkeys-qps': 'ACCESSES/S',
  lfu: 'LFU-COUNTER',
  monitor: 'COMMANDS/S',
};

export function hottestLines(
  { hottest = [], heaviest = [], method, unavailable = [] }: KeyReport,
  session: Session,
): string[] {
  const tables = [
    ...(method && hottest.length > 0 ? [ofHottest(hottest, method, session)] : []),
    // Scripts read the rows of one table.
    ...((session.isTerminal || method === undefined) && heaviest.length > 0 ? [ofHeaviest(heaviest)] : []),
  ];
  const claim =
    heaviest.length > 0 ? 'Only the traffic of keys is known, which --json has.' : 'No key was used.';
  if (tables.length === 0) return noRows(claim, unavailable);
  return tables.flatMap((table) => ['', ...tableOf(table, session)]).slice(1);
}

function ofHottest(keys: readonly HotKey[], method: HeatMethod, session: Session): Column[] {
  const showsDatabase = !session.isTerminal || keys.some(({ database }) => database !== 0);
  return [
    { head: 'KEY', cells: keys.map(escapedName) },
    { head: heatHeads[method], align: 'right', cells: keys.map(({ heat }) => String(heat)) },
    {
      head: 'DB',
      align: 'right',
      cells: keys.map(({ database }) => (showsDatabase ? String(database) : '')),
    },
    { head: 'SLOT', align: 'right', cells: keys.map(({ slot }) => String(slot)) },
    { head: 'MASTER', cells: keys.map(({ master }) => mention(master)) },
  ];
}

function ofHeaviest(keys: readonly HeavyKey[]): Column[] {
  const rates = keys.map(({ bytesPerSecond }) => ({ bytes: bytesPerSecond }));
  return [
    { head: 'KEY', cells: keys.map(escapedName) },
    { ...bytesColumn(rates, true), head: 'BYTES/S' },
    { head: 'SLOT', align: 'right', cells: keys.map(({ slot }) => String(slot ?? '-')) },
    { head: 'MASTER', cells: keys.map(({ master }) => mention(master)) },
  ];
}

function ofBiggest(keys: readonly BigKey[], { isTerminal }: Session): Column[] {
  const ttlText = (ms: number): string => (isTerminal ? roughly(ms) : String(Math.ceil(ms / 1000)));
  const showsDatabase = !isTerminal || keys.some(({ database }) => database !== 0);
  return [
    { head: 'KEY', cells: keys.map(escapedName) },
    bytesColumn(keys, isTerminal),
    { head: 'TYPE', cells: keys.map(({ type }) => type) },
    { head: 'LENGTH', align: 'right', cells: keys.map(({ length }) => String(length ?? '-')) },
    { head: 'TTL', align: 'right', cells: keys.map(({ ttlMs }) => (ttlMs === null ? '-' : ttlText(ttlMs))) },
    {
      head: 'DB',
      align: 'right',
      cells: keys.map(({ database }) => (showsDatabase ? String(database) : '')),
    },
    { head: 'SLOT', align: 'right', spare: 1, cells: keys.map(({ slot }) => String(slot)) },
    { head: 'MASTER', cells: keys.map(({ master }) => mention(master)) },
  ];
}

function ofPrefixes(all: readonly PrefixRow[], { isTerminal, signs }: Session): Column[] {
  const rest = isTerminal ? all.slice(maxRowsOnTerminal) : [];
  const rows = rest.length < 2 ? all : [...all.slice(0, maxRowsOnTerminal), { prefix: null, ...sumOf(rest) }];
  const total = sumOf(all).bytes;
  const percent = (share: number): string => `${(100 * share).toFixed(1)}%`;
  const bar = (share: number): string =>
    signs.full.repeat(Math.round(share * barWidth)).padEnd(barWidth, signs.empty);
  return [
    { head: 'PREFIX', cells: rows.map(({ prefix }) => prefix ?? '(others)') },
    { head: 'KEYS', align: 'right', cells: rows.map(({ keys }) => String(keys)) },
    bytesColumn(rows, isTerminal),
    { head: 'SHARE', align: 'right', cells: rows.map(({ bytes }) => percent(bytes / total)) },
    { head: '', colour: 'cyan', spare: 1, cells: rows.map(({ bytes }) => bar(bytes / total)) },
    {
      head: 'NO-TTL',
      align: 'right',
      cells: rows.map(({ keys, keysWithoutTtl }) => percent(keysWithoutTtl / keys)),
    },
  ];
}

function bytesColumn(rows: readonly { readonly bytes: number }[], isTerminal: boolean): Column {
  return {
    head: 'BYTES',
    align: 'right',
    cells: rows.map(({ bytes }) => (isTerminal ? byteCount(bytes) : String(bytes))),
  };
}
