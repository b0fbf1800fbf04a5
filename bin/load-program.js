// Loads a program of dist/programs. Keeps its compiled code in the user's cache folder, unless
// NODE_DISABLE_COMPILE_CACHE is set.
const fs = require('node:fs');
const { enableCompileCache } = require('node:module');
const { homedir } = require('node:os');
const { isAbsolute, join } = require('node:path');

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
    fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
    return folder;
  } catch {
    return undefined;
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

module.exports = function loadProgram(name) {
  // npm only warns if the version of Node.js does not fit.
  if (Number.parseInt(process.versions.node, 10) < 26) {
    process.stderr.write(`trib needs Node.js 26 or newer, and this is Node.js ${process.versions.node}.\n`);
    process.exit(1);
  }
  process.on('uncaughtException', reportCrash);
  const folder = process.env.NODE_DISABLE_COMPILE_CACHE ? undefined : cacheFolder();
  // The default of Node.js is in the temporary folder, which other users can write to.
  if (folder !== undefined) enableCompileCache(folder);
  return require(join(__dirname, `../dist/programs/${name}.cjs`));
};
