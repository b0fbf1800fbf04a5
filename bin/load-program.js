// Loads a program of dist/programs. Keeps its compiled code in the user's cache folder, for a faster start.
// NODE_DISABLE_COMPILE_CACHE=1 turns that off, as for the cache of Node.js itself.
const fs = require('node:fs');
const { createRequire } = require('node:module');
const { homedir } = require('node:os');
const { dirname, join } = require('node:path');
const { Script } = require('node:vm');

const USAGE_ERROR = 2;
const MONTH_MS = 30 * 24 * 3600 * 1000;

function cacheFolder() {
  const { XDG_CACHE_HOME, LOCALAPPDATA } = process.env;
  if (XDG_CACHE_HOME) return join(XDG_CACHE_HOME, 'trib');
  if (process.platform === 'win32') return join(LOCALAPPDATA ?? homedir(), 'trib');
  return join(homedir(), process.platform === 'darwin' ? 'Library/Caches' : '.cache', 'trib');
}

/** The name tells apart the releases of Node.js, and all files that were ever installed at the path. */
function cacheFile(name, { ino, size, ctimeMs }) {
  const program = [ino, size, Math.trunc(ctimeMs)].map((number) => number.toString(36)).join('-');
  return join(cacheFolder(), `${name}-${process.version}-${process.arch}-${program}`);
}

function read(path) {
  try {
    return fs.readFileSync(path);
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
function save(path, data) {
  const temporary = `${path}.${process.pid}`;
  try {
    makeFolder(dirname(path));
    fs.writeFileSync(temporary, data, { mode: 0o600 });
    fs.renameSync(temporary, path);
    removeOld(dirname(path));
  } catch {
    // Without a writable folder, each start compiles the program again.
  }
}

/** `use` names what the program is to do. Each use runs other functions, and so has a cache file of its own. */
module.exports = function loadProgram(name, use) {
  const filename = join(__dirname, `../dist/programs/${name}.cjs`);
  if (process.env.NODE_DISABLE_COMPILE_CACHE) return require(filename);
  const cache = cacheFile(use === undefined ? name : `${name}-${use}`, fs.statSync(filename));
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
      if (code !== USAGE_ERROR) save(cache, script.createCachedData());
    });
  return program.exports;
};
