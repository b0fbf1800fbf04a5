// Collects the license notices of the packages whose code is in a bundle.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const NOTICES_FILE = 'THIRD-PARTY-NOTICES.txt';

/** `builds` are results of esbuild, with their metafiles. */
export function licenseNotices(builds) {
  const folders = builds
    .flatMap(({ metafile }) => Object.keys(metafile.inputs))
    .flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file) ?? []);
  const notices = new Set([...new Set(folders)].map(noticeOf).sort());
  return `${['trib contains code of the following packages.', ...notices].join(`\n\n${'-'.repeat(80)}\n`)}\n`;
}

function noticeOf(folder) {
  const read = (file) => readFileSync(join(folder, file), 'utf8').trim();
  const { name, version, license, author } = JSON.parse(read('package.json'));
  const texts = readdirSync(folder)
    .filter((file) => /^(licen[cs]e|copying|notice)/i.test(file))
    .map(read);
  if (texts.length === 0)
    texts.push(`By ${author?.name ?? author ?? 'its authors'}. It has no license file.`);
  return [`${name} ${version} (${license})`, ...texts].join('\n\n');
}
