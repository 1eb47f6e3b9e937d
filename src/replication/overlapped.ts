/**
 * Slow calls for a sequence of items, several at a time, with the results in the order of the items. When the reader
 * stops or a call fails, the calls under way are waited for: none touches a file or a store after its caller has gone
 * on.
 */
export async function* overlapped<Item, Result>(
  items: Iterable<Item> | AsyncIterable<Item>,
  atOnce: number,
  call: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  const underWay: Promise<Result>[] = [];
  try {
    for await (const item of items) {
      const result = call(item);
      result.catch(() => undefined); // it is thrown in its turn, unless an earlier one has failed
      underWay.push(result);
      if (underWay.length >= atOnce) yield await (underWay.shift() as Promise<Result>);
    }
    while (underWay.length > 0) yield await (underWay.shift() as Promise<Result>);
  } finally {
    await Promise.allSettled(underWay);
  }
}

export async function forEachOverlapped<Item>(
  items: Iterable<Item> | AsyncIterable<Item>,
  atOnce: number,
  call: (item: Item) => Promise<void>,
): Promise<void> {
  const calls = overlapped(items, atOnce, call);
  while ((await calls.next()).done !== true);
}
