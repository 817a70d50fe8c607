import { SearchWorker } from "./search.js";

// A static host sends source files as downloads, because it does not know their types.
async function showAsText(event) {
  const link = event.target.closest("article a");
  if (link?.origin !== location.origin || !/\/repository\/(?!.*\.(html|png)$)/.test(link.pathname)) return;

  event.preventDefault();
  const response = await fetch(link.href);
  location.assign(URL.createObjectURL(new Blob([await response.text()], { type: "text/plain;charset=utf-8" })));
}

export default {
  start() {
    window.Worker = SearchWorker;
    document.addEventListener("click", showAsText);
  },
};
