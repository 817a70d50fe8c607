// docfx requires every word of a query, but its index omits words such as "how", so a question finds nothing. docfx has no option
// for this. This class adjusts the messages between the search box and docfx's own search, which is lunr.
export class SearchWorker extends Worker {
  #words = [];

  constructor(url, options) {
    super(url, options);
    this.addEventListener("message", ({ data }) => {
      if (data.e === "query-ready") data.d = data.d.sort((a, b) => this.#getGroup(a) - this.#getGroup(b)).map(shorten);
    });
  }

  postMessage(message, ...rest) {
    if (message?.q) {
      this.#words = message.q.toLowerCase().replace(/['’]\w*/g, "").match(/\w+(:\w+)*/g) ?? [];
      message = { q: this.#words.filter(word => !stopWords.has(word)).map(toClauses).join(" ") };
    }
    super.postMessage(message, ...rest);
  }

  // First the type whose name was typed, then the manual, and then the API pages, of which there are five times as many.
  #getGroup({ href, title }) {
    if (!href.startsWith("reference/api/")) return 1;
    return title.toLowerCase().split(/[ <]/)[1] === this.#words.join(" ") ? 0 : 2;
  }
}

// lunr keeps stop words in a query. These would match the stem of another word, as "do" matches "doing".
const stopWords = new Set(["be", "do", "get", "let", "on", "other", "own", "their", "us"]);

// To lunr, the colon in Limits:MaxStateBytes would name a field, and IRaftClient<TState> is one word.
function toClauses(word) {
  const term = word.replaceAll(":", "\\:");
  return `${term} title:${term}<*`;
}

// A result shows how its page begins. docfx would show the text around the query's first word, which is often "how".
function shorten(hit) {
  const title = hit.title.replace(/ \| RxRaft$/, "");
  return { ...hit, title, summary: hit.summary?.replace(title, "").slice(0, 240).replace(/\W+\w*$/, "") };
}
