/** The scenes of the pages on local clusters and tests. */
import type { Scenes } from '../scene.ts';

export const localScenes: Scenes = {};
