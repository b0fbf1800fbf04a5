/**
 * Creates the compaction rules that copied series lack. TS.CREATERULE alone would begin with an empty bucket, so that
 * the next compacted sample would be wrong. A script therefore computes that bucket again, while no client can write.
 */
import type { Command, Reply } from '../../client/command.ts';
import { groupBy } from '../../core/collections.ts';
import type { CompactionRule } from '../../protocol/modules/compaction.ts';
import { SERIES_TYPE } from '../../protocol/modules/known.ts';
import { idOfKey } from '../live/scope.ts';
import type { KeyName } from '../write/entries.ts';

/** A source with its rules. */
export interface Family extends KeyName {
  readonly rules: readonly CompactionRule[];
}

/** "gap": created, but the source has dropped samples of the buckets that the rule has missed. */
export type RuleOutcome = 'absent' | 'present' | 'created' | 'gap';

/** The script and its commands, which the statistics of a server count one by one. */
export const commandsOfCreating = [
  'EVAL',
  'TS.ADD',
  'TS.CREATERULE',
  'TS.DEL',
  'TS.DELETERULE',
  'TS.GET',
  'TS.INFO',
  'TS.RANGE',
];

/** KEYS: the source, then the destinations. ARGV, for each: aggregator, bucket, alignment, first timestamp to compact. */
const script = `
local source = KEYS[1]
local function text(reply) return type(reply) == 'table' and reply.ok or reply end
local function digits(number) return string.format('%.0f', number) end
local function info(key)
  if redis.call('TYPE', key).ok ~= '${SERIES_TYPE}' then return nil end
  local words, fields = redis.call('TS.INFO', key), {}
  for at = 1, #words, 2 do fields[text(words[at])] = words[at + 1] end
  return fields
end

local series, outcomes, missing = info(source), {}, {}
for at = 1, #KEYS - 1 do
  local destination = series and info(KEYS[at + 1])
  outcomes[at] = not destination and 'absent' or destination.sourceKey and 'present' or 'created'
  if outcomes[at] == 'created' then
    local aggregator, bucket, align, since = unpack(ARGV, 4 * at - 3, 4 * at)
    local after = destination.totalSamples > 0 and destination.lastTimestamp + bucket or 0
    table.insert(missing, {KEYS[at + 1], bucket, aggregator, align, at = at, from = math.max(after, since)})
  end
end
if #missing == 0 then return outcomes end

local failure
local function try(...)
  local reply = redis.pcall(...)
  if type(reply) == 'table' and reply.err then failure = failure or reply end
end
local function create(rule)
  try('TS.CREATERULE', source, rule[1], 'AGGREGATION', text(rule[3]), digits(rule[2]), digits(rule[4] or 0))
  rule.isCreated = true
end
local function add(sample) redis.call('TS.ADD', source, digits(sample[1]), text(sample[2]), 'ON_DUPLICATE', 'FIRST') end
local function bucketOf(time, rule) return math.max(0, time - (time - (rule[4] or 0)) % rule[2]) end

local newest = redis.call('TS.GET', source)
local last = newest[1]
if not last or last >= 2 ^ 53 then
  for _, rule in ipairs(missing) do create(rule) end
  return failure or outcomes
end

-- Only a new sample tells a rule which bucket is open, so the last one is taken out and added again. A duplicate then
-- makes the module compute the open buckets. That would count NaN as a number, so with one, whole buckets are added again.
local rules, first, hasNan = {unpack(series.rules)}, last, false
for _, rule in ipairs(missing) do table.insert(rules, rule) end
for _, rule in ipairs(rules) do first = math.min(first, bucketOf(last, rule)) end
for _, count in ipairs(redis.pcall('TS.RANGE', source, digits(first), digits(last), 'AGGREGATION', 'countnan', digits(last + 1))) do
  hasNan = hasNan or tonumber(text(count[2])) > 0
end
local tail = hasNan and redis.call('TS.RANGE', source, digits(first), digits(last)) or {newest}

-- This changes no sample. It fails if adding the tail would, and nothing before that ends the script.
add(newest)
for _, rule in ipairs(series.rules) do try('TS.DELETERULE', source, rule[1]) end
try('TS.DEL', source, digits(tail[1][1]), digits(last))
for _, sample in ipairs(tail) do
  for _, rule in ipairs(rules) do
    if not rule.isCreated and sample[1] >= bucketOf(last, rule) then create(rule) end
  end
  add(sample)
end
if not hasNan then add(newest) end

-- Buckets that were closed while the rule was missing. A time-weighted average needs the range to include their end.
for _, rule in ipairs(missing) do
  local destination, bucket, aggregator, align = unpack(rule)
  local from, to = bucketOf(rule.from, rule), bucketOf(last, rule)
  if from < to and not failure then
    if series.retentionTime > 0 and from < last - series.retentionTime then outcomes[rule.at] = 'gap' end
    local samples = redis.call('TS.RANGE', source, digits(from), digits(to), 'ALIGN', align, 'AGGREGATION', aggregator, bucket)
    for _, sample in ipairs(samples) do
      if sample[1] < to then redis.call('TS.ADD', destination, digits(sample[1]), text(sample[2])) end
    end
  end
end
return failure or outcomes
`.replace(/^ *(--.*)?/gm, '');

export function familiesOf(rules: Iterable<CompactionRule>): Family[] {
  const groups = groupBy(rules, ({ db, source }) => idOfKey({ db, key: source }));
  return Array.from(groups.values(), (own) => ({ db: own[0].db, key: own[0].source, rules: own }));
}

/** Changes nothing if it is repeated. `catchesUp`: also compact what the source has got since the rules were read. */
export function createRules({ key, rules }: Family, catchesUp: boolean): Command {
  const keys = [key, ...rules.map(({ destination }) => destination)].map((each) =>
    Buffer.from(each, 'latin1'),
  );
  const args = rules.flatMap(({ aggregator, bucketMs, alignMs, lastMs }) => [
    aggregator,
    bucketMs,
    alignMs,
    catchesUp ? lastMs : Number.MAX_SAFE_INTEGER,
  ]);
  return ['EVAL', script, keys.length, ...keys, ...args];
}

/** The rules that have one of these outcomes in the reply to `createRules`; none for an error. */
export function rulesWith(
  { rules }: Family,
  reply: Reply | undefined,
  ...outcomes: readonly RuleOutcome[]
): CompactionRule[] {
  return rules.filter((_, at) => Array.isArray(reply) && outcomes.includes(String(reply[at]) as RuleOutcome));
}
