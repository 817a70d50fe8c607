using Spectre.Console;
using Spectre.Console.Rendering;

namespace RxRaft.Samples;

/// <summary>The layout of a live view: a table of nodes, explanations, the latest events, and the keys.</summary>
/// <param name="CreateTable">Creates the table for a width.</param>
/// <param name="Explanations">Lines that explain the table.</param>
/// <param name="Events">The events, oldest first.</param>
/// <param name="Footer">The line below the events.</param>
/// <param name="FooterStyle">The Spectre.Console style of the footer.</param>
/// <param name="Keys">The lines that explain the keys.</param>
internal sealed record ScreenLayout(
    string Title, Func<int, Table> CreateTable, Seq<string> Explanations, Seq<EventLine> Events, string Footer,
    string FooterStyle, Seq<Seq<KeyHint>> Keys)
{
    private const int MinWidth = 80;
    private const int MinEventCount = 2;

    /// <summary>Fills all lines of the terminal except the last one: text there would scroll the screen.</summary>
    public IRenderable Draw(int width, int height)
    {
        if (width < MinWidth) return TooSmall(width, height, minHeight: 24);

        var table = CreateTable(width);
        var above = Seq<IRenderable>(DrawRule(Fit(Title, width - 4), "bold"), table)
            .Concat(Explanations.Map(line => (IRenderable)new Markup($"[grey]{Fit(line, width).EscapeMarkup()}[/]")))
            .Add(DrawRule("What happened, and why", "bold")).Strict();
        var below = Seq1<IRenderable>(DrawRule(Fit(Footer, width - 4), FooterStyle)).Concat(Keys.Map(DrawKeys));
        var otherLineCount = above.Count + table.Rows.Count + below.Count + 1;
        var eventCount     = height - otherLineCount;
        if (eventCount < MinEventCount) return TooSmall(width, height, otherLineCount + MinEventCount);

        return new Rows(above.Concat(Range(0, eventCount).Map(line => DrawEvent(line, eventCount, width))).Concat(below));
    }

    private static Text TooSmall(int width, int height, int minHeight) =>
        new($"Terminal too small: {width} x {height}, needs {MinWidth} x {minHeight}");

    private static Rule DrawRule(string title, string style) => new Rule($"[{style}]{title.EscapeMarkup()}[/]")
    {
        Justification = Justify.Left,
        Style = Style.Parse("grey"),
    };

    /// <summary>Draws one of the lines for events. They fill from the top, and then scroll.</summary>
    private Markup DrawEvent(int line, int lineCount, int width)
    {
        var index = Math.Max(0, Events.Count - lineCount) + line;
        return index < Events.Count
            ? new Markup(Fit($"{Events[index]}", width).EscapeMarkup(), GetStyle(Events[index].Severity))
            : new Markup(" ");
    }

    private static string Fit(string text, int width) => text.Length < width ? text : text[..(width - 4)] + "...";

    private static Style GetStyle(Severity severity) => severity switch
    {
        Severity.Message => new Style(Color.Teal),
        Severity.Success => new Style(Color.Green),
        Severity.Warning => new Style(Color.Yellow),
        Severity.Failure => new Style(Color.Red),
        _ => Style.Plain,
    };

    private static Markup DrawKeys(Seq<KeyHint> keys) =>
        new(string.Join("  ", keys.Map(hint => $"[bold invert] {hint.Key} [/] {hint.Function}")));
}
