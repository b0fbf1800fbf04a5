// Loads a program of dist/programs. Keeps its compiled code in the user's cache folder, unless
// NODE_DISABLE_COMPILE_CACHE is set. Node.js does that itself from 22.8 on. For older releases this file does it,
// because compiling takes a third of the time of a short command.
const fs = require('node:fs');
const { createRequire, enableCompileCache } = require('node:module');
const { homedir } = require('node:os');
const { dirname, isAbsolute, join } = require('node:path');
const { Script } = require('node:vm');
const { crc32 } = require('node:zlib');

const USAGE_ERROR = 2;
const CHECKSUM_BYTES = 4;
const MONTH_MS = 30 * 24 * 3600 * 1000;

function systemCacheFolder() {
  const { XDG_CACHE_HOME, LOCALAPPDATA } = process.env;
  if (XDG_CACHE_HOME) return XDG_CACHE_HOME;
  if (process.platform === 'win32') return LOCALAPPDATA ?? homedir();
  return join(homedir(), process.platform === 'darwin' ? 'Library/Caches' : '.cache');
}

/** Creates the folder if it is missing. Undefined if that fails, as for a user without a home folder. */
function cacheFolder() {
  try {
    const folder = join(systemCacheFolder(), 'trib');
    if (!isAbsolute(folder)) return undefined;
    // With `recursive`, mkdirSync() never returns for some folders of the system.
    for (const path of [dirname(folder), folder])
      if (!fs.existsSync(path)) fs.mkdirSync(path, { mode: 0o700 });
    return folder;
  } catch {
    return undefined;
  }
}

/** Tells apart the releases of Node.js, and all files that were ever installed at the path. */
function versionOf(filename) {
  const { ino, size, ctimeMs } = fs.statSync(filename);
  const file = [ino, size, Math.trunc(ctimeMs)].map((number) => number.toString(36));
  return [process.version, process.arch, ...file].join('-');
}

function checksumOf(code) {
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32LE(crc32(code));
  return checksum;
}

/** Undefined if the file is missing or damaged. V8 does not verify the code, and would crash. */
function read(path) {
  try {
    const bytes = fs.readFileSync(path);
    const code = bytes.subarray(0, -CHECKSUM_BYTES);
    return checksumOf(code).equals(bytes.subarray(-CHECKSUM_BYTES)) ? code : undefined;
  } catch {
    return undefined;
  }
}

/** Files of programs that were replaced are never read again. The folders are those of the executable. */
function removeOld(folder) {
  for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const path = join(folder, entry.name);
    if (Date.now() - fs.statSync(path).mtimeMs > MONTH_MS) fs.unlinkSync(path);
  }
}

/** Other programs may read or write the file at the same time. */
function save(path, script) {
  const temporary = `${path}.${process.pid}`;
  try {
    const file = fs.openSync(temporary, 'w', 0o600);
    try {
      const code = script.createCachedData();
      fs.writeFileSync(file, Buffer.concat([code, checksumOf(code)]));
      fs.closeSync(file);
      fs.renameSync(temporary, path);
    } catch {
      fs.unlinkSync(temporary);
    }
    removeOld(dirname(path));
  } catch {
    // Without a writable folder, each start compiles the program again.
  }
}

/** Like require(), with the compiled code in the file `cache`. */
function requireCached(filename, cache) {
  const cachedData = read(cache);
  const script = new Script(
    `(function (exports, require, module, __filename, __dirname) {${fs.readFileSync(filename, 'utf8')}\n})`,
    { filename, cachedData },
  );
  const program = { exports: {} };
  script.runInThisContext()(program.exports, createRequire(filename), program, filename, dirname(filename));
  // At the end, the functions that this run needed are compiled. After a wrong command line, those are hardly any.
  if (cachedData === undefined || script.cachedDataRejected)
    process.once('exit', (code) => {
      if (code !== USAGE_ERROR) save(cache, script);
    });
  return program.exports;
}

/** Node.js would print the line of the error, which in a built program is thousands of characters of code. */
function reportCrash(error) {
  const lines = String(error?.stack ?? error).split('\n');
  const frames = lines.filter((line) => line.startsWith('    at ')).slice(0, 3);
  const [message] = String(error?.message ?? error).split('\n');
  process.stderr.write(`${[`Unexpected error: ${message.slice(0, 300)}`, ...frames].join('\n')}\n`);
  process.exit(1);
}

/** `use` names what the program is to do. Each use runs other functions, and so has a cache file of its own. */
module.exports = function loadProgram(name, use) {
  process.on('uncaughtException', reportCrash);
  const filename = join(__dirname, `../dist/programs/${name}.cjs`);
  const folder = process.env.NODE_DISABLE_COMPILE_CACHE ? undefined : cacheFolder();
  if (folder === undefined) return require(filename);
  if (enableCompileCache === undefined) {
    const parts = use === undefined ? [name] : [name, use];
    return requireCached(filename, join(folder, [...parts, versionOf(filename)].join('-')));
  }
  // Its default is in the temporary folder, which other users can write to.
  enableCompileCache(folder);
  return require(filename);
};
