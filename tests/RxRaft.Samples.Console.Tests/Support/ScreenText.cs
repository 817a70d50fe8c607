using System.IO;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace RxRaft.Samples;

/// <summary>Renders a view as text, like a terminal without colours.</summary>
internal static class ScreenText
{
    public static string[] GetLines(IRenderable view, int width)
    {
        using var text = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = AnsiSupport.No,
            ColorSystem = ColorSystemSupport.NoColors,
            Out = new AnsiConsoleOutput(text),
        });
        console.Profile.Width = width;
        console.Write(view);
        return text.ToString().ReplaceLineEndings("\n").TrimEnd('\n').Split('\n');
    }
}
