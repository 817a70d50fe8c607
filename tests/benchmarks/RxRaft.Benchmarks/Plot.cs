using System.Linq;
using OxyPlot;
using OxyPlot.Axes;
using OxyPlot.Legends;
using OxyPlot.Series;

namespace RxRaft.Benchmarks;

internal static class Plot
{
    private static readonly (string Color, MarkerType Marker)[] Styles =
    [
        ("#0072B2", MarkerType.Circle), ("#009E73", MarkerType.Diamond), ("#777777", MarkerType.Triangle), ("#D55E00", MarkerType.Square),
    ];

    /// <summary>Returns an SVG image with logarithmic axes, and a line for each of up to four systems.</summary>
    public static string Draw(string xTitle, string yTitle, string[] systems, int[] xs, Func<string, int, double> getY)
    {
        var model = new PlotModel { Background = OxyColors.White, DefaultFont = "Arial", DefaultFontSize = 14, Padding = new(32) };
        model.Legends.Add(new Legend { LegendPlacement = LegendPlacement.Outside, LegendLineSpacing = 8, LegendPadding = 16 });
        model.Axes.Add(CreateAxis(AxisPosition.Bottom, xTitle, [.. xs]));
        model.Axes.Add(CreateAxis(AxisPosition.Left, yTitle, [.. systems.SelectMany(_ => xs, getY)]));
        foreach (var (system, style) in Enumerable.Zip(systems, Styles))
        {
            var color = OxyColor.Parse(style.Color);
            var line = new LineSeries { Title = system, Color = color, MarkerFill = color, MarkerType = style.Marker, MarkerSize = 4 };
            line.Points.AddRange(xs.Select(x => new DataPoint(x, getY(system, x))));
            model.Series.Add(line);
        }

        return SvgExporter.ExportToString(model, width: 640, height: 360, isDocument: false) + "\n";
    }

    /// <summary>It reaches from one power of ten to another, with a margin for the markers.</summary>
    private static LogarithmicAxis CreateAxis(AxisPosition position, string title, double[] values) => new()
    {
        Position = position,
        Title = title,
        AxisTitleDistance = 20,
        Minimum = Math.Pow(10, Math.Floor(Math.Log10(values.Min()))) / 1.1,
        Maximum = Math.Pow(10, Math.Ceiling(Math.Log10(values.Max()))) * 1.1,
        StringFormat = "#,0.#",
        MajorGridlineStyle = LineStyle.Solid,
    };
}
