using System.Numerics;

namespace RxRaft.Components;

/// <summary>Places nodes on an ellipse, clockwise from the top, in a view box of 480 by 400 units.</summary>
internal sealed class RingLayout
{
    private const float NodeRadius = 38;

    /// <summary>The two directions of a link run side by side, this far from its middle.</summary>
    private const float LinkOffset = 3.5f;

    private static readonly Vector2 Radii = new(178, 132);

    public RingLayout(string[] names)
    {
        Names = names;
        // A ring with a node at the very bottom needs more room for that node's label.
        var (center, radii) = names.Length is 3 or 5 ? (new Vector2(240, 212), Radii) : (new Vector2(240, 200), Radii with { Y = 124 });
        var points = names.Select((_, i) => MathF.Tau * i / names.Length)
            .Select(angle => names.Length == 1 ? center : center + radii * new Vector2(MathF.Sin(angle), -MathF.Cos(angle))).ToArray();
        Places = [.. points.Select(point => new Place(
            FormattableString.Invariant($"translate({point.X:0} {point.Y:0})"), IsLabelAbove: point.Y < center.Y))];
        for (var from = 0; from < names.Length; from++)
            for (var to = 0; to < names.Length; to++)
                if (from != to) Routes[new(names[from], names[to])] = CreateRoute(points[from], points[to]);
    }

    public string[] Names { get; }

    /// <summary>In the order of <see cref="Names"/>.</summary>
    public Place[] Places { get; }

    public Dictionary<LinkView, Route> Routes { get; } = [];

    private static Route CreateRoute(Vector2 from, Vector2 to)
    {
        var ahead = Vector2.Normalize(to - from);
        var right = new Vector2(-ahead.Y, ahead.X);
        var (start, end) = (from + ahead * NodeRadius + right * LinkOffset, to - ahead * NodeRadius + right * LinkOffset);
        var (tip, barb) = (end - ahead * 3, end - ahead * 13 + right * 6);
        return new Route(
            FormattableString.Invariant($"M{start.X:0.#} {start.Y:0.#}L{end.X:0.#} {end.Y:0.#}"),
            FormattableString.Invariant($"M{tip.X:0.#} {tip.Y:0.#}L{barb.X:0.#} {barb.Y:0.#}"),
            FormattableString.Invariant($"--x:{start.X:0}px;--y:{start.Y:0}px;--dx:{end.X - start.X:0}px;--dy:{end.Y - start.Y:0}px;"));
    }

    public sealed record Place(string Transform, bool IsLabelAbove);

    /// <summary>The SVG paths of one direction of a link, and the CSS variables that move a message along it.</summary>
    public sealed record Route(string Line, string Arrowhead, string Style);
}
