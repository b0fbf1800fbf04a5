// The main program of the executable that `npm run package` makes. Its files are unpacked into the user's cache folder
// or a temporary one, and run from there. To its own files the executable is what `node` is to scripts, because trib
// starts its nodes with process.execPath.
const {
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} = require('node:fs');
const { createRequire } = require('node:module');
const { homedir, tmpdir } = require('node:os');
const { dirname, isAbsolute, join, sep } = require('node:path');
const { getAsset, getRawAsset } = require('node:sea');
const { runInThisContext } = require('node:vm');

const { id, files } = JSON.parse(getAsset('index', 'utf8'));
const folderName = `program-${id}`;

/** With `recursive`, mkdirSync() never returns for some folders of the system. */
function makeFolder(path) {
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    if (!existsSync(path)) throw error;
  }
  return path;
}

function cacheFolder() {
  const cache = process.env.XDG_CACHE_HOME || join(homedir(), '.cache');
  if (!isAbsolute(cache)) throw new Error(`${cache} is not an absolute path`);
  return makeFolder(join(makeFolder(cache), 'trib'));
}

/** A folder in one that all users share. Nobody else may be able to put code into it. */
function privateFolder(shared) {
  const user = process.getuid?.();
  const folder = makeFolder(join(shared, `trib-programs-${user ?? 'user'}`));
  const stats = lstatSync(folder);
  const isPrivate = user === undefined || (stats.uid === user && (stats.mode & 0o022) === 0);
  if (!stats.isDirectory() || !isPrivate) throw new Error(`other users can change ${folder}`);
  return folder;
}

/** Writes the files that are missing or damaged. Other processes may do the same at the same time. */
function unpack(folder) {
  for (const name of files) {
    const path = join(folder, name);
    const content = Buffer.from(getRawAsset(name));
    if (existsSync(path) && readFileSync(path).equals(content)) continue;
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    // Processes in containers that share the folder can have the same pid.
    const temporary = `${path}.${crypto.randomUUID()}`;
    try {
      writeFileSync(temporary, content);
      renameSync(temporary, path);
    } finally {
      rmSync(temporary, { force: true });
    }
  }
  return folder;
}

/** Returns the folder of the programs. In a read-only container, only /dev/shm is writable. */
function unpackSomewhere() {
  const reasons = [];
  for (const place of [cacheFolder, () => privateFolder(tmpdir()), () => privateFolder('/dev/shm')]) {
    try {
      return unpack(join(place(), folderName));
    } catch (error) {
      reasons.push(`  ${error.message}\n`);
    }
  }
  process.stderr.write(
    `trib cannot unpack its programs:\n${reasons.join('')}Set XDG_CACHE_HOME to a writable folder.\n`,
  );
  process.exit(1);
}

const [program, , ...words] = process.argv;
if (words[0] === '-e') {
  process.argv = [program, ...words.slice(2)];
  globalThis.require = createRequire(__filename);
  runInThisContext(words[1]);
} else {
  const isOwn = words[0]?.includes(`${sep}${folderName}${sep}`) === true;
  const script = isOwn ? words.shift() : join(unpackSomewhere(), 'bin/run.js');
  process.argv = [program, script, ...words];
  createRequire(script)(script);
}
