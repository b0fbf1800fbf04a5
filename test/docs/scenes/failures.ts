/** The scenes of the pages on outages and safety. */
import type { Scenes } from '../scene.ts';

export const failuresScenes: Scenes = {};
