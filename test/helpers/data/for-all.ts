/** Checks a property with fast-check. Like `it`, takes options before the function. */
import fc from 'fast-check';

export { fc };

type Values = [unknown, ...unknown[]];
type Arbitraries<Given extends Values> = { [Index in keyof Given]: fc.Arbitrary<Given[Index]> };
type Rest<Given, Check> = [check: Check] | [options: fc.Parameters<Given>, check: Check];

/** Throws the smallest values for which `check` throws or returns false. */
export function forAll<Given extends Values>(
  arbitraries: Arbitraries<Given>,
  ...rest: Rest<NoInfer<Given>, (...values: NoInfer<Given>) => unknown>
): void {
  const [options, check] = rest.length === 1 ? [{}, ...rest] : rest;
  const holds = (...values: Given): boolean => check(...values) !== false;
  fc.assert(fc.property<Given>(...arbitraries, holds), options);
}

export function forAllAsync<Given extends Values>(
  arbitraries: Arbitraries<Given>,
  options: fc.Parameters<NoInfer<Given>>,
  check: (...values: NoInfer<Given>) => Promise<void>,
): Promise<void> {
  return fc.assert(fc.asyncProperty<Given>(...arbitraries, check), options);
}
