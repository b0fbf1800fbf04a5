/**
 * `npm run test:long -- remedies` follows each remedy of `trib check` on healthy clusters of every shape.
 * `npm run test:long -- remedies CASE [logs|packets]` replays one case.
 */
import { nameOf, type Shape, shapeNamed, shapes, tryShape } from '../ways/follow-remedies.ts';
import { enumerateCases } from '../world/cases.ts';

await enumerateCases<Shape, Shape & { readonly isRepeat?: boolean }>({
  kinds: shapes,
  // The search also enumerates moments, but a shape has only one.
  draw: (shape, moment) => ({ ...shape, isRepeat: moment !== '1' }),
  caseNamed: shapeNamed,
  nameOf,
  tryCase: async (given, options) => (given.isRepeat ? undefined : tryShape(given, options)),
});
