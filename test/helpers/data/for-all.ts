/** Checks a property with fast-check. Like `it`, takes options before the function. */
import * as fc from 'fast-check';

export { fc };

type Values = [unknown, ...unknown[]];
type Arbitraries<Given extends Values> = { [Index in keyof Given]: fc.Arbitrary<Given[Index]> };
type Options<Given> = Pick<fc.Parameters<Given>, 'numRuns' | 'seed' | 'endOnFailure'> & {
  examples?: Given[];
};
type Rest<Given, Check> = [check: Check] | [options: Options<Given>, check: Check];

/** Rejects with the smallest values for which `check` throws, rejects or returns false. */
export function forAll<Given extends Values>(
  arbitraries: Arbitraries<Given>,
  ...rest: Rest<NoInfer<Given>, (...values: NoInfer<Given>) => unknown>
): Promise<void> {
  const [{ examples = [], ...options }, check] = rest.length === 1 ? [{}, ...rest] : rest;
  const holds = async (values: Given): Promise<boolean> => (await check(...values)) !== false;
  return fc.assert(fc.property(fc.tuple<Given>(...arbitraries), holds), {
    ...options,
    examples: examples.map((values): [Given] => [values]),
  });
}
