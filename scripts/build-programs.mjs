// Builds the programs trib and trib-node, each as one file, because Node.js loads that faster than a hundred modules.
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { build } from 'esbuild';

export const commonJs = {
  format: 'cjs',
  // Neither jest nor code from the cache of bin/load-program.js can use import().
  supported: { 'dynamic-import': false },
  define: { 'import.meta.url': 'moduleUrl' },
  banner: { js: "const moduleUrl = require('node:url').pathToFileURL(__filename).href;" },
};

/** Node.js reads a file that is all ASCII much faster. esbuild leaves other characters in regular expressions. */
const toAscii = {
  name: 'to-ascii',
  setup: ({ onEnd }) =>
    onEnd(async ({ outputFiles = [] }) => {
      for (const { path, text } of outputFiles) {
        await mkdir(dirname(path), { recursive: true });
        const escaped = text.replace(
          /[^\0-\x7f]/g,
          (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
        );
        await writeFile(path, escaped);
      }
    }),
};

/** Programs load these files of their own when they need them. */
const apart = {
  name: 'apart',
  setup: ({ onResolve }) => {
    onResolve({ filter: /\/node\/main\.ts$/ }, ({ kind }) =>
      kind === 'dynamic-import' ? { path: './node.cjs', external: true } : undefined,
    );
    onResolve({ filter: /\/inquirer\.ts$/ }, ({ kind }) =>
      kind === 'dynamic-import' ? { path: './inquirer.cjs', external: true } : undefined,
    );
  },
};

/** With DEBUG=* in the environment, oclif would print the command line, and so a password. */
const noDebugOutput = {
  name: 'no-debug-output',
  setup: ({ onLoad, onResolve }) => {
    onResolve({ filter: /^debug$/ }, ({ path }) => ({ path, namespace: 'silent' }));
    onLoad({ filter: /./, namespace: 'silent' }, () => ({ contents: 'module.exports = () => () => {};' }));
  },
};

/** Modules of Node.js that most runs import but never call. */
const rareBuiltins =
  /^node:(child_process|crypto|dns\/promises|fs\/promises|readline|tls|worker_threads|zlib)$/;
/**
 * Packages that oclif imports for its help and its plugins, although a command only parses flags. Loading clean-stack
 * throws for a user without a home folder.
 */
const rarePackages =
  /^(ansis|clean-stack|cli-spinners|ejs|lilconfig|minimatch|string-width|tinyglobby|widest-line|wrap-ansi)$/;

/** Loads these modules when one of their exports is first used. */
const onDemand = {
  name: 'on-demand',
  setup: ({ onLoad, onResolve }) => {
    const namespace = 'on-demand';
    onResolve({ filter: rareBuiltins }, (request) =>
      request.namespace === namespace ? undefined : { path: request.path, namespace },
    );
    onResolve({ filter: rarePackages }, ({ path, importer, resolveDir }) =>
      /@oclif[\\/]core[\\/]lib/.test(importer) ? { path, namespace, pluginData: resolveDir } : undefined,
    );
    // The proxy is the prototype, because esbuild copies the own properties of what an ES module imports.
    onLoad({ filter: /./, namespace }, ({ path, pluginData }) => ({
      resolveDir: pluginData,
      contents: `let loaded;
        const get = (_, name) => {
          if (name === '__esModule') return true;
          loaded ??= require(${JSON.stringify(path)});
          return name === 'default' && !loaded.__esModule ? loaded : loaded[name];
        };
        module.exports = Object.create(new Proxy({}, { get }));`,
    }));
  },
};

/** Packages in `external` are loaded from node_modules. */
export function buildPrograms(outdir, external) {
  return build({
    ...commonJs,
    bundle: true,
    platform: 'node',
    target: 'node20',
    logLevel: 'warning',
    external,
    minifySyntax: true,
    minifyWhitespace: true,
    entryPoints: {
      trib: 'src/program.ts',
      node: 'src/node/main.ts',
      'debugger-thread': 'src/node/scripting/debugger/thread.ts',
      'test-guard': 'src/testing/processes/guard.ts',
      inquirer: 'src/cli/inquirer.ts',
    },
    outExtension: { '.js': '.cjs' },
    outdir,
    write: false,
    metafile: true,
    plugins: [toAscii, apart, noDebugOutput, onDemand],
  });
}
