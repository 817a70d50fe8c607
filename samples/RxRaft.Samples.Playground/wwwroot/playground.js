// What C# cannot reach: animation frames, dropped files, the clipboard and the focus. Browser.cs declares these functions.
(() => {
    let files = [], focused = null;
    const contents = new Map();

    // Without a base, Blazor takes the first address up to its last '/', even within the fragment, and rejects all others.
    // A fixed <base href="./"> would make the links reload a page that was opened as index.html or with a query.
    document.head.append(Object.assign(document.createElement('base'), { href: location.href.split('#')[0] }));

    function startFrames(onFrame) {
        let last = performance.now();
        requestAnimationFrame(function drawFrame(now) {
            try {
                const elapsed = onFrame(Math.max(0, now - last));
                document.querySelector('.raft-diagram')?.style.setProperty('--raft-elapsed', elapsed);
            } catch (error) {
                // Blazor does not see this failure, and the picture would only freeze.
                document.getElementById('blazor-error-ui').style.display = 'block';
                throw error;
            }
            last = now;
            keepFocus();
            requestAnimationFrame(drawFrame);
        });
    }

    // A control that is removed or disabled loses the focus, and a screen reader loses its place.
    addEventListener('focusin', ({ target }) => focused = { control: target, section: target.closest('section') });

    function keepFocus() {
        if (!focused || (focused.control.isConnected && !focused.control.matches(':disabled'))) return;
        const { control, section } = focused;
        focused = null;
        if (document.activeElement !== document.body && document.activeElement !== control) return;
        const target = section?.isConnected ? section : document.querySelector('main');
        target.tabIndex = -1;
        target.focus({ preventScroll: true });
    }

    async function listFiles(entry) {
        if (entry.isFile) return [{ name: entry.fullPath.slice(1), blob: await new Promise(entry.file.bind(entry)) }];
        const reader = entry.createReader(), found = [];
        for (let batch; (batch = await new Promise(reader.readEntries.bind(reader))).length > 0;)
            for (const child of batch) found.push(...await listFiles(child));
        return found;
    }

    function acceptFiles(onFiles) {
        const describe = file => ({ name: file.webkitRelativePath || file.name, blob: file });
        async function open(chosen) {
            try { files = await chosen; } catch { files = []; }
            onFiles(files.length, files.reduce((sum, file) => sum + file.blob.size, 0));
        }

        addEventListener('change', ({ target }) => {
            if (target.type !== 'file' || target.files.length === 0) return;
            open([...target.files].map(describe));
            target.value = '';      // so that the same file can be chosen again
        });
        addEventListener('click', ({ target }) => {
            if (target.id !== 'open-example') return;
            open(fetch('example-journal.bin').then(async reply => reply.ok ? [{ name: 'example', blob: await reply.blob() }] : []));
        });
        for (const type of ['dragover', 'dragleave', 'drop']) addEventListener(type, event => {
            if (!event.dataTransfer.types.includes('Files')) return;
            event.preventDefault();
            document.body.classList.toggle('dropping', type === 'dragover');
            if (type !== 'drop') return;
            const lists = [...event.dataTransfer.items].filter(item => item.kind === 'file')
                .map(item => item.webkitGetAsEntry()?.isDirectory ? listFiles(item.webkitGetAsEntry()) : [describe(item.getAsFile())]);
            open(Promise.all(lists).then(found => found.flat()));
        });
    }

    // A shortcut presses the button that declares it.
    addEventListener('keydown', event => {
        const key = event.key === ' ' ? 'Space' : event.key;
        if (key === 'Space' && event.target.closest('.raft-node')) return event.preventDefault();
        if (event.altKey || event.ctrlKey || event.metaKey || event.target.closest('input:not([type=range]), select')) return;
        if (event.target.closest(key === 'Space' ? 'button, summary' : 'input')) return;
        const button = document.querySelector(`[aria-keyshortcuts="${CSS.escape(key)}"]`);
        if (!button) return;
        event.preventDefault();
        button.click();
    });

    globalThis.playground = {
        start(onFrame, onNavigate, onFiles) {
            addEventListener('hashchange', () => {
                onNavigate(location.hash.slice(1));
                scrollTo({ top: 0, behavior: 'instant' });
                document.querySelector('main').focus({ preventScroll: true });
            });
            acceptFiles(onFiles);
            startFrames(onFrame);
            onNavigate(location.hash.slice(1));
        },
        async readFile(index) {
            const file = files[index];
            contents.set(index, new Uint8Array(await file.blob.arrayBuffer()));
            return file.name;
        },
        takeFileContent(index) {
            const content = contents.get(index);
            contents.delete(index);
            return content;
        },
        setAddress: fragment => history.replaceState(null, '', `${location.pathname}${location.search}#${fragment}`),
        copyAddress: async () => await navigator.clipboard?.writeText(location.href).then(() => true, () => false) ?? false,
        prefersReducedMotion: () => matchMedia('(prefers-reduced-motion: reduce)').matches,
        // Not a timer, because a tab in the background gets only one per second.
        yieldToBrowser: () => new Promise(resolve => {
            const channel = new MessageChannel();
            channel.port1.onmessage = () => { channel.port1.close(); resolve(); };
            channel.port2.postMessage(null);
        }),
    };
})();
