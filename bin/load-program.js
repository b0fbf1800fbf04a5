// Loads a program of dist/programs. Keeps its compiled code in the user's cache folder, for a faster start.
// NODE_DISABLE_COMPILE_CACHE=1 turns that off, as for the cache of Node.js itself.
const fs = require('node:fs');
const { createRequire } = require('node:module');
const { homedir } = require('node:os');
const { dirname, isAbsolute, join } = require('node:path');
const { Script } = require('node:vm');
const { crc32 } = require('node:zlib');

const USAGE_ERROR = 2;
const CHECKSUM_BYTES = 4;
const MONTH_MS = 30 * 24 * 3600 * 1000;

function cacheFolder() {
  const { XDG_CACHE_HOME, LOCALAPPDATA } = process.env;
  if (XDG_CACHE_HOME) return join(XDG_CACHE_HOME, 'trib');
  if (process.platform === 'win32') return join(LOCALAPPDATA ?? homedir(), 'trib');
  return join(homedir(), process.platform === 'darwin' ? 'Library/Caches' : '.cache', 'trib');
}

/**
 * The name tells apart the releases of Node.js, and all files that were ever installed at the path. Undefined for a
 * user without a home folder.
 */
function cacheFile(name, { ino, size, ctimeMs }) {
  const program = [ino, size, Math.trunc(ctimeMs)].map((number) => number.toString(36)).join('-');
  try {
    const path = join(cacheFolder(), `${name}-${process.version}-${process.arch}-${program}`);
    return isAbsolute(path) ? path : undefined;
  } catch {
    return undefined;
  }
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

/** Creates at most two levels. With `recursive`, mkdirSync() never returns for some folders of the system. */
function makeFolder(folder) {
  for (const path of [dirname(folder), folder]) if (!fs.existsSync(path)) fs.mkdirSync(path, { mode: 0o700 });
}

/** Other programs may read or write the file at the same time. */
function save(path, script) {
  const temporary = `${path}.${process.pid}`;
  try {
    makeFolder(dirname(path));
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
  if (process.env.NODE_DISABLE_COMPILE_CACHE) return require(filename);
  const cache = cacheFile(use === undefined ? name : `${name}-${use}`, fs.statSync(filename));
  if (cache === undefined) return require(filename);
  const cachedData = read(cache);
  // The build writes ASCII only, and latin1 is decoded fastest.
  const script = new Script(
    `(function (exports, require, module, __filename, __dirname) {${fs.readFileSync(filename, 'latin1')}\n})`,
    { filename, cachedData },
  );
  const ownRequire = createRequire(filename);
  // oclif requires the program too, and must get the same module.
  const program = { exports: {}, id: filename, filename, loaded: true, children: [], paths: [] };
  require.cache[filename] = program;
  script.runInThisContext()(program.exports, ownRequire, program, filename, dirname(filename));
  // At the end, the functions that this run needed are compiled. After a wrong command line, those are hardly any.
  if (cachedData === undefined || script.cachedDataRejected)
    process.once('exit', (code) => {
      if (code !== USAGE_ERROR) save(cache, script);
    });
  return program.exports;
};
