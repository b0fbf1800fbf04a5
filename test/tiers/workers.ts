/** Says how many test files run at once, and into how many shares that divides the random ports. */
import { availableParallelism } from 'node:os';

/** Each of these divides the distance of the bus port, so that a port and its bus port are in the same share. */
const possibleShares = [4, 5, 8, 10, 16];

/** Tests often wait for their servers. On two cores, two workers leave a third of the time idle, and four tighten timeouts. */
export const workers = Math.min(Math.ceil(1.5 * availableParallelism()), Math.max(...possibleShares));

export const portShares = possibleShares.find((shares) => shares >= workers) as number;
