/** The scenes of the pages on load, backups, migrations and compatibility. */
import type { Scenes } from '../scene.ts';

export const dataScenes: Scenes = {};
