/** The scenes of the pages on connections, rights, settings and Sentinel. */
import type { Scenes } from '../scene.ts';

export const accessScenes: Scenes = {};
