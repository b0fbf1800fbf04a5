/** The releases of Redis and Valkey that a node in the test process can stand for. */
import type { ReleaseName } from '../../node/config/releases.ts';

export type ServerVersion = ReleaseName;
