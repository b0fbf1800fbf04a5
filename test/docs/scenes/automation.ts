/** The scenes of the pages on automation, Kubernetes and the library. */
import type { Scenes } from '../scene.ts';

export const automationScenes: Scenes = {};
