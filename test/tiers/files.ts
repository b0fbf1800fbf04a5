/** Lists the files that each tier loads. The tags of a test then decide whether it runs there (needs.ts). */
import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';

const root = join(import.meta.dirname, '../..');

/** Tests of pure code, which start no process. */
export const unitFiles = [
  '{cluster,house,plan,sentinel,sim}/**/*',
  'cli/{go-on,run-record,seeds,dialects/redis-trib,terminal/lines,terminal/problems}',
  'client/command',
  'core/!(platform)',
  '{transfer/batch-size,transfer/clock-warnings,transfer/copy-difference,transfer/pipelines,runtime/channel,runtime/jobs/pace,runtime/throttle/*,steps/key-queue,engine/side-by-side,engine/judge-keys}',
  'operations/{plans/*,promotion,topology-file,watch/draw,watch/state}',
  'sync/ledger',
  'node/clients/{acl/rules,pubsub/model}',
  'node/cluster/{atomic/slot-sender,bus/election}',
  'node/commands/*/{arguments,call-timer,histogram,keys,long-double,model,write-stream}',
  'node/config/{load,log,value}',
  'node/keyspace/**/!(memory)',
  'node/persistence/{background-work,snapshot,aof/manifest,aof/writer}',
  'node/replication/{backlog,master-link,master-side}',
  'node/sentinel/machine/*',
  'protocol/**/!(scanner|server-replies)',
].map((pattern) => `test/${pattern}.test.ts`);

/** True if the file calls `needs`, or a helper that does. The runner fails a file with tags that this misses. */
export function hasNeeds(path: string): boolean {
  return /\b(?:needs|describeOn|describeOnRedis7|describePlaces|testPage)\b[(<]/.test(
    readFileSync(path, 'utf8'),
  );
}

export function filesWithNeeds(): string[] {
  return readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .map((name) => `test/${name.replaceAll(sep, '/')}`)
    .filter((name) => name.endsWith('.test.ts') && hasNeeds(join(root, name)));
}
