/** Solves the assignment problem by the Hungarian method: each item is added along the cheapest path, which may reseat others. */

interface Column<Item, Seat> {
  readonly seat: Seat;
  holder: Item | undefined;
  /** With these prices added to the costs, every holder has one of its cheapest seats. */
  price: number;
  distance: number;
  /** The column whose holder would come here; undefined for the new item. */
  from: Column<Item, Seat> | undefined;
}

/** Gives each item a seat of its own, at the lowest total cost. Needs whole numbers as costs, and no fewer seats than items. */
export function cheapestAssignment<Item extends object, Seat>(
  items: readonly Item[],
  seats: readonly Seat[],
  costOf: (item: Item, seat: Seat) => number,
): Map<Item, Seat> {
  const columns = seats.map(
    (seat): Column<Item, Seat> => ({ seat, holder: undefined, price: 0, distance: 0, from: undefined }),
  );
  for (const item of items) {
    const end = nearestVacancy(item, columns, costOf);
    for (const column of columns) column.price += Math.max(0, end.distance - column.distance);
    for (let at: typeof end.from = end; at !== undefined; at = at.from) at.holder = at.from?.holder ?? item;
  }
  return new Map(columns.flatMap(({ holder, seat }) => (holder === undefined ? [] : [[holder, seat]])));
}

/** Dijkstra's search. Sets `distance` and `from` of the columns. */
function nearestVacancy<Item, Seat>(
  item: Item,
  columns: readonly Column<Item, Seat>[],
  costOf: (item: Item, seat: Seat) => number,
): Column<Item, Seat> {
  for (const column of columns) {
    column.distance = costOf(item, column.seat) + column.price;
    column.from = undefined;
  }
  for (const open = [...columns]; ;) {
    const nearest = open.reduce((a, b) =>
      b.distance < a.distance || (b.distance === a.distance && a.holder !== undefined) ? b : a,
    );
    const { holder } = nearest;
    if (holder === undefined) return nearest;
    open.splice(open.indexOf(nearest), 1);
    const base = nearest.distance - costOf(holder, nearest.seat) - nearest.price;
    for (const column of open) {
      const distance = base + costOf(holder, column.seat) + column.price;
      if (distance >= column.distance) continue;
      column.distance = distance;
      column.from = nearest;
    }
  }
}
