/** Lets tests say which real servers they use, and selects the engines of the running tier. */
import { expect, inject, TestRunner } from 'vitest';
import { knownServers, selectedEngines, type TestEngine } from './servers.ts';
import { ciOnOneRelease, type Tier } from './table.ts';

declare module 'vitest' {
  interface ProvidedContext {
    tier: Tier;
    /** The selection of table.ts that is running. */
    mode: string;
  }
}

/** True in a file that the bundled tier and the server tier both load. */
export function isEnginesFile(): boolean {
  return expect.getState().testPath?.endsWith('.engines.test.ts') === true;
}

/**
 * Returns options for `it` or `describe` that tag their tests with real servers, by which TRIB_ENGINES selects.
 * "bundled" is ignored, so that a test can pass its engines whatever they are.
 */
export function needs(...engines: readonly TestEngine[]): { tags: string[] } {
  const tags = engines.filter((engine) => engine !== 'bundled');
  if (tags.length > 0 && inject('tier') !== 'servers')
    throw new Error(
      `A test that needs ${tags.join(' and ')} belongs in a file named *.servers.test.ts, ` +
        'or under describeOn or inTier in one named *.engines.test.ts.',
    );
  return { tags };
}

/** False if a test on these engines is left to the other tier that loads this file. */
export function isInTier(...engines: readonly TestEngine[]): boolean {
  if (!isEnginesFile()) return true;
  if (TestRunner.getCurrentSuite().suite?.tags?.length)
    throw new Error(
      'Neither tier would run the pairs of a real server and bundled nodes that nested blocks make. ' +
        'Give the pairs to inTier or isInTier, outside these blocks.',
    );
  return inject('tier') === (engines.every((engine) => engine === 'bundled') ? 'bundled' : 'servers');
}

/**
 * Returns the engines, or the combinations of engines, that are not left to the other tier. In the files of
 * `ciOnOneRelease`, `.ci/run` gets only the first case that has a real server.
 */
export function inTier<const Case extends TestEngine | readonly TestEngine[]>(
  cases: readonly Case[],
): Case[] {
  const own = cases.filter((engines: TestEngine | readonly TestEngine[]) => isInTier(...[engines].flat()));
  const path = expect.getState().testPath?.replaceAll('\\', '/') ?? '';
  const takesOne =
    inject('mode') === 'ci' && ciOnOneRelease.some((pattern) => path.includes(`/test/${pattern}`));
  const others = takesOne
    ? own.filter((engines) => [engines].flat().some((one) => one !== 'bundled')).slice(1)
    : [];
  const left: readonly (TestEngine | readonly TestEngine[])[] = [...others, ...releasesInBetween(own)];
  return own.filter((engines) => !left.includes(engines));
}

/** The releases between the oldest and the newest of these, which `npm run test:all` leaves out without --all-releases. */
export function releasesInBetween(cases: readonly (TestEngine | readonly TestEngine[])[]): TestEngine[] {
  if (process.env['TRIB_OLDEST_AND_NEWEST'] === undefined || selectedEngines !== undefined) return [];
  return knownServers.filter((server) => cases.includes(server)).slice(1, -1);
}
