#!/usr/bin/env node
// The entry of `trib`. What can be answered without loading the command line's machinery is answered here.
const { homedir } = require('node:os');
const { join } = require('node:path');

const [, , first = ''] = process.argv;

/** oclif asks for the home folder while it is loaded. Without HOME, that throws for an unknown user ID. */
function allowUnknownUser() {
  try {
    homedir();
  } catch {
    process.env.HOME = '';
  }
}

if (['--version', '-v', 'version'].includes(first)) {
  const { name, version } = require('../package.json');
  process.stdout.on('error', ({ code, message }) => {
    if (code === 'EPIPE') return;
    process.exitCode = 1;
    process.stderr.on('error', () => {}).write(`Cannot write the output: ${message}.\n`);
  });
  process.stdout.write(`${name}/${version} ${process.platform}-${process.arch} node-${process.version}\n`);
} else {
  allowUnknownUser();
  const { main } = require('./load-program.js')('trib');
  main(join(__dirname, '..'));
}
