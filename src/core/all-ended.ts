/** Like Promise.all, but throws only when all tasks have ended, so that none goes on after the error. */
export async function allEnded(tasks: readonly Promise<unknown>[]): Promise<void> {
  for (const result of await Promise.allSettled(tasks)) if (result.status === 'rejected') throw result.reason;
}

/** Like `allEnded`, but each error calls `stop`, and the one that came first is thrown: it has caused the others. */
export async function allOrStop<T>(tasks: readonly Promise<T>[], stop: () => void): Promise<T[]> {
  const failures: unknown[] = [];
  const onFailure = (error: unknown): void => {
    failures.push(error);
    stop();
  };
  await Promise.all(tasks.map((task) => task.catch(onFailure)));
  if (failures.length > 0) throw failures[0];
  return Promise.all(tasks);
}
