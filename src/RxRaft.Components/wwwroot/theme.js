// Follows the system's light or dark mode until the user switches. Load it in the head, so that the page does not flash.
(() => {
    const system = matchMedia('(prefers-color-scheme: dark)');
    const root = document.documentElement;
    let chosen = null;
    try { chosen = localStorage.getItem('rxraft-theme'); } catch { /* storage is blocked: follow the system */ }

    function applyTheme() {
        root.dataset.bsTheme = chosen ?? (system.matches ? 'dark' : 'light');
        dispatchEvent(new Event('raft-theme'));
    }

    applyTheme();
    system.addEventListener('change', applyTheme);
    addEventListener('click', event => {
        if (!event.target.closest?.('.raft-theme-switch')) return;
        chosen = root.dataset.bsTheme === 'dark' ? 'light' : 'dark';
        applyTheme();
        try { localStorage.setItem('rxraft-theme', chosen); } catch { /* the choice lasts until the page is closed */ }
    });
})();
