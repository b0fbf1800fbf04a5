/** The scenes of the pages on scaling and maintenance. */
import type { Scenes } from '../scene.ts';

export const membersScenes: Scenes = {};
