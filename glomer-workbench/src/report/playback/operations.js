// The operations of clients that the page has, in the order of their invocations.

class Operations {
  // The key to which `shown` is limited, or null.
  key = null;
  all;
  // Whether each operation has a key, as in lin-kv.
  hasKeys;
  // The time up to which none is missing.
  wholeUntil;

  constructor({ operations, whole_until }) {
    this.#set(operations, [], whole_until);
    this.hasKeys = this.all.length > 0 && this.all.every(({ key }) => key !== null);
  }

  #set(operations, known, wholeUntil = Infinity) {
    const added = operations.map(([index, client, f, value, start, end, outcome, result, isCited, completion, error, key = null, text = f]) =>
      ({ index, client, f, value, start, end, outcome, result, isCited, completion, error, key, text }));
    this.all = known.concat(added).sort((one, other) => one.index - other.index);
    this.wholeUntil = wholeUntil;
  }

  // Adds the operations of a long run that are not in the page itself. A page from a disk may not fetch, but run scripts.
  loadLater(folder) {
    globalThis.operations = (later, wholeUntil) => this.#set(later, this.all, wholeUntil);
    const script = Object.assign(document.createElement("script"), { src: `${folder}messages/operations.js` });
    return new Promise((resolve) => {
      script.onload = script.onerror = resolve;
      document.head.append(script);
    });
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
    return direction > 0 ? this.shown.find((op) => op.index > index) : this.shown.findLast((op) => op.index < index);
  }

  // Returns the function, argument and result of an operation, without the key that `shown` is limited to.
  label({ text, key }) {
    return key === null || key === this.key ? text : `key ${key}: ${text}`;
  }

  // Returns the step at which the client got the reply to an operation or, without one, sent the request.
  // Returns undefined if the run has no such event.
  async stepOf(operation, { parts, steps, kinds, names }) {
    const hasReply = (op) => op.end !== null && !/timeout/.test(op.error ?? "");
    const isReply = hasReply(operation);
    const time = isReply ? operation.end : operation.start;
    const client = names.indexOf(operation.client);
    const isClient = (lane) => (client < 0 ? kinds[lane] === "client" : lane === client);
    // Operations of the same time have the order of their messages.
    const rank = this.all.filter((op) => client < 0 || op.client === operation.client).filter((op) =>
      isReply ? hasReply(op) && op.end === time && op.completion < operation.completion : op.start === time && op.index < operation.index).length;
    const candidates = [];
    for (let step = await parts.from(time); step < steps && (await parts.time(step)) === time; step = parts.nearest(step + 1)) {
      const isOwn = (arrow) => (isReply ? arrow.ended === step && isClient(arrow.dest) : arrow.sent === step && isClient(arrow.src));
      if ((await parts.at(step)).some(isOwn) && candidates.push(step) > rank) break;
    }
    const last = candidates.at(-1);
    if (!isReply || client < 0 || last === undefined) return last;

    // An operation may have several requests, as a poll and its commit. The one with its name has its result.
    let reply = last;
    for (let step = last; step >= 0 && (await parts.time(step)) >= operation.start; step = parts.nearest(step - 1, -1)) {
      const [arrow] = await parts.at(step);
      if (arrow?.ended === step && arrow.dest === client) reply = step;
      if (arrow?.sent === step && arrow.src === client && saying(arrow)[0] === operation.f) return reply;
    }
    return last;
  }
}
