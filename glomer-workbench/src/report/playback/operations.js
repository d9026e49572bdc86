// The operations of clients that the page has, in the order of their invocations.

class Operations {
  // The key to which `shown` is limited, or null.
  key = null;
  all;
  // Whether each value is a pair of a key and the value of that key, as in lin-kv.
  hasKeys;

  constructor(operations) {
    const keyed = /^\[("[^"]*"|[^\s"()[\]{}]+) (.*)\]$/s;
    this.all = operations.map(([index, process, f, value, start, end, outcome, result, isCited, completion, error]) =>
      ({ index, process, f, value, start, end, outcome, result, isCited, completion, error, key: keyed.exec(value)?.[1] }));
    this.hasKeys = this.all.length > 0 && this.all.every(({ key }) => key !== undefined);
  }

  get shown() {
    return this.key === null ? this.all : this.all.filter(({ key }) => key === this.key);
  }

  // Returns the operation with this entry of the history.
  find(entry) {
    return this.all.find(({ index, completion }) => index === entry || completion === entry);
  }

  // Returns the last operation that began by a time, or the first one.
  at(time) {
    return this.all.findLast(({ start }) => start <= time) ?? this.all[0];
  }

  // Returns the shown operation after or before another one.
  beside({ index }, direction) {
    return direction > 0 ? this.shown.find((it) => it.index > index) : this.shown.findLast((it) => it.index < index);
  }

  // Returns the function, argument and result of an operation, without the key that `shown` is limited to.
  label({ f, value, result, key }) {
    const bare = (text) => (this.key !== null && text.startsWith(`[${key} `) ? text.slice(key.length + 2, -1) : text);
    const [argument, returned] = [value, result].map(bare);
    return [f, argument !== "nil" && argument, returned && returned !== argument && `→ ${returned}`].filter(Boolean).join(" ");
  }

  // Returns the step at which the client got the reply to an operation or, without one, sent the request.
  // Returns undefined if the run has no such event.
  async stepOf(operation, { parts, steps, kinds }) {
    const hasReply = (it) => it.end !== null && !/timeout/.test(it.error ?? "");
    const isReply = hasReply(operation);
    const time = isReply ? operation.end : operation.start;
    // Operations of the same time have the order of their messages.
    const rank = this.all.filter((it) =>
      isReply ? hasReply(it) && it.end === time && it.completion < operation.completion : it.start === time && it.index < operation.index).length;
    const candidates = [];
    for (let step = await parts.from(time); step < steps && (await parts.time(step)) === time; step = parts.nearest(step + 1)) {
      const isOwn = (arrow) => (isReply ? arrow.ended === step && kinds[arrow.dest] === "client" : arrow.sent === step && kinds[arrow.src] === "client");
      if ((await parts.at(step)).some(isOwn) && candidates.push(step) > rank) break;
    }
    return candidates.at(-1);
  }
}
