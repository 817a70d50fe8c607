// Keeps the dashboard current, and draws its charts. The server renders everything else.
(() => {
    const refreshMilliseconds = 2000, timeoutMilliseconds = 4000, minSecondsShown = 60;
    const font = '11px "IBM Plex Sans", sans-serif';
    const main = document.getElementById('dashboard');
    const connection = document.getElementById('connection');
    const pause = document.getElementById('pause');
    const plots = new Map();
    let isPaused = false;

    // uPlot calls these for each drawing, so a new theme needs only a redraw.
    const color = name => () => getComputedStyle(main).getPropertyValue(`--raft-${name}`);
    const formatTime = seconds => new Date(seconds * 1000).toISOString().slice(11, 19);
    const formatCount = count => count.toLocaleString('en', { notation: 'compact' });
    const formatSeconds = seconds => seconds < 1 ? `${+(seconds * 1000).toPrecision(2)} ms` : `${+seconds.toPrecision(2)} s`;

    function createPlot(figure) {
        const box = figure.querySelector('.plot');
        const isLatency = 'latency' in figure.dataset;
        const format = isLatency ? formatSeconds : formatCount;
        const readout = Object.assign(document.createElement('div'), { className: 'readout', hidden: true });
        const axis = { font, stroke: color('muted'), ticks: { show: false } };
        const line = (name, width) => ({
            stroke: color(name), width, points: { show: false, filter: findIsolatedPoints, size: 2 + width, fill: color(name) },
        });
        const plot = new uPlot({
            width: box.clientWidth, height: box.clientHeight, padding: [16, 0, 0, 0],
            tzDate: seconds => uPlot.tzDate(new Date(seconds * 1000), 'Etc/UTC'),
            legend: { show: false },
            cursor: { y: false, drag: { x: false } },
            scales: {
                x: { range: (_, min, max) => [Math.min(min, max - minSecondsShown), max] },

                // A failover takes a thousand times as long as a request. Only a logarithmic scale shows both.
                y: isLatency
                    ? { distr: 3, range: (_, min, max) => min ? getDecades(min, max) : [null, null] }
                    : { range: (_, __, max) => [0, Math.max(4, max * 1.1)] },
            },
            axes: [
                {
                    ...axis, size: 22, space: 75, grid: { show: false }, incrs: [15, 30, 60, 120, 300, 600, 3600],
                    values: (plot, times) => times.map(time =>
                        plot.valToPos(time, 'x') > plot.over.clientWidth - 24 ? '' : formatTime(time)),
                },
                {
                    ...axis, size: 50, space: 24, grid: { stroke: color('line'), width: 1 }, filter: (_, values) => values,
                    values: (_, values) => values.map(format),
                    ...isLatency && { splits: (_, __, min, max) => listPowersOfTen(min, max) },
                },
            ],
            series: [{}, line('orange', 1.25), line('blue', 2.5)],
            hooks: {
                drawAxes: [plot => drawTerms(plot, JSON.parse(figure.dataset.terms))],
                setCursor: [({ cursor: { idx }, data: [times, ...series] }) => {
                    readout.hidden = idx == null;
                    if (idx != null) readout.textContent =
                        `${formatTime(times[idx])}: ${series.map(values => values[idx] == null ? '–' : format(values[idx])).join(', ')}`;
                }],
            },
        }, [[], [], []], box);
        box.append(readout);
        new ResizeObserver(() => plot.setSize({ width: box.clientWidth, height: box.clientHeight })).observe(box);
        return plot;
    }

    function getDecades(min, max) {
        const low = Math.floor(Math.log10(min));
        return [10 ** low, 10 ** Math.max(low + 1, Math.ceil(Math.log10(max)))];
    }

    function listPowersOfTen(min, max) {
        const count = Math.round(Math.log10(max / min)) + 1;
        return Array.from({ length: count }, (_, i) => min * 10 ** i);
    }

    // A value between two gaps has no line, so it needs a point.
    function findIsolatedPoints(plot, series) {
        return plot.data[series].flatMap((value, i, all) => value != null && all[i - 1] == null && all[i + 1] == null ? [i] : []);
    }

    function drawTerms(plot, terms) {
        const { ctx, bbox } = plot, pixel = uPlot.pxRatio;
        let labelEnd = bbox.left;
        ctx.save();
        Object.assign(ctx, { font: font.replace('11', 11 * pixel), fillStyle: color('muted')(), textAlign: 'right', textBaseline: 'top' });
        for (const { at, term } of terms) {
            const x = Math.round(plot.valToPos(at, 'x', true)) - pixel;
            for (let y = 3 * pixel; y < bbox.top + bbox.height; y += 5 * pixel) ctx.fillRect(x, y, pixel, 2 * pixel);
            if (x - ctx.measureText(term).width - 5 * pixel > labelEnd) ctx.fillText(term, x - 3 * pixel, 3 * pixel);
            labelEnd = x;
        }
        ctx.restore();
    }

    function drawCharts() {
        for (const figure of main.querySelectorAll('figure')) {
            if (!plots.has(figure)) plots.set(figure, createPlot(figure));
            plots.get(figure).setData(JSON.parse(figure.dataset.columns));
        }
    }

    // Only what differs is changed, so the focus, the selection and the scroll positions stay.
    function show(page) {
        morphdom(main, page.getElementById('dashboard'), {
            onBeforeElUpdated(current, next) {
                if (current.matches('details')) next.open = current.open;
                return true;
            },
            onBeforeElChildrenUpdated: current => !current.matches('.plot'),
        });
        document.title = page.title;
        connection.textContent = '';
        drawCharts();
    }

    function showFailure(status) {
        const { node, time } = main.dataset;
        const problem = status === 0 ? `${node} does not answer`
            : status < 300 || status === 401 || status === 403 ? `${node} refuses access: reload the page to sign in`
            : `${node} answers with HTTP status ${status}`;
        const text = `${problem}. This page shows the cluster at ${time} UTC, and keeps trying.`;
        if (connection.textContent !== text) connection.textContent = text;         // a screen reader would repeat it
        document.title = problem;
    }

    // Unlike fetch with DOMParser, this needs no exception from a policy that requires Trusted Types.
    function refresh() {
        if (isPaused || document.hidden) return setTimeout(refresh, 200);

        const request = new XMLHttpRequest();
        request.open('GET', location.href);
        Object.assign(request, { responseType: 'document', timeout: timeoutMilliseconds });
        request.onloadend = () => {
            setTimeout(refresh, refreshMilliseconds);
            if (isPaused) return;
            if (request.response?.querySelector('main#dashboard')) show(request.response); else showFailure(request.status);
        };
        request.send();
    }

    pause.addEventListener('click', () => {
        isPaused = !isPaused;
        pause.textContent = isPaused ? 'Resume' : 'Pause';
        pause.classList.toggle('btn-primary', isPaused);
    });
    addEventListener('raft-theme', drawCharts);
    document.fonts.ready.then(drawCharts);
    setTimeout(refresh, refreshMilliseconds);
})();
