import { backup, check, reshard, TribError } from 'trib';
import { startCluster } from 'trib/testing';

await using cluster = await startCluster({ masters: 3, password: 'secret' });
const access = { seeds: cluster.addresses, credentials: { password: 'secret' } };
const [from = '', to = ''] = cluster.masters.map(({ address }) => address);

const { slots } = await reshard({ ...access, from, to, slots: 100 });
console.log(`moved ${slots} slots`);

const { manifest } = await backup({ ...access, dir: process.argv[2] ?? 'backup' });
console.log(`saved ${manifest?.files.length} files`);

try {
  await reshard({ ...access, from, to: 'f'.repeat(40), slots: 1 });
} catch (error) {
  if (!(error instanceof TribError)) throw error;
  console.log(error.reason);
}

const { findings } = await check(access);
console.log(`${findings.filter(({ severity }) => severity === 'error').length} errors`);
