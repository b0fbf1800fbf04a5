/** A reporter of vitest that records the time of each test file in times.txt, which decides the order of later runs. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { Reporter, TestModule, TestSpecification } from 'vitest/node';

const file = join(import.meta.dirname, 'times.txt');

function nameOf({ project, moduleId }: TestModule | TestSpecification): string {
  return `${project.name} ${relative(join(import.meta.dirname, '..'), moduleId).replaceAll('\\', '/')}`;
}

/** Returns a function that gives the recorded seconds of a file. A new file may be slow, so it counts as a minute. */
export function recordedSeconds(): (specification: TestSpecification) => number {
  const lines = readFileSync(file, 'utf8').matchAll(/^ *([\d.]+) (.+)$/gm);
  const seconds = new Map(Array.from(lines, ([, time, name]) => [name, Number(time)]));
  return (specification) => seconds.get(nameOf(specification)) ?? 60;
}

export default class Times implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const lines = modules
      .map((module) => ({ name: nameOf(module), seconds: module.diagnostic().duration / 1000 }))
      .sort((one, other) => other.seconds - one.seconds)
      .map(({ name, seconds }) => `${seconds.toFixed(1).padStart(6)} ${name}\n`);
    writeFileSync(file, lines.join(''));
  }
}
