// Builds the programs trib and trib-node, each as one file, because Node.js loads that faster than a hundred modules.
import { build } from 'esbuild';

export const commonJs = {
  format: 'cjs',
  // jest cannot use import().
  supported: { 'dynamic-import': false },
  define: { 'import.meta.url': 'moduleUrl' },
  banner: { js: "const moduleUrl = require('node:url').pathToFileURL(__filename).href;" },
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

/** Packages in `external` are loaded from node_modules. */
export function buildPrograms(outdir, external) {
  return build({
    ...commonJs,
    bundle: true,
    platform: 'node',
    target: 'node26',
    logLevel: 'warning',
    external,
    minify: true,
    entryPoints: {
      trib: 'src/main.ts',
      node: 'src/node/main.ts',
      'debugger-thread': 'src/node/scripting/debugger/thread.ts',
      'test-guard': 'src/testing/processes/guard.ts',
      inquirer: 'src/cli/questions/inquirer.ts',
    },
    outExtension: { '.js': '.cjs' },
    outdir,
    metafile: true,
    plugins: [apart],
  });
}
