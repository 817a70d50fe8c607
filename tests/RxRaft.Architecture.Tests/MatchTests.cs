using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Architecture;

/// <summary>No switch in the core has a catch-all arm, so the compiler reports a forgotten case of a closed record or an enum.</summary>
public sealed class MatchTests
{
    [Fact]
    public void Switch_expressions_name_every_case() => Findings.None(Repository.Files("*.cs", "src/RxRaft.Core").SelectMany(FindFaults));

    [Fact]
    public void Core_has_switch_expressions() =>
        Assert.True(Repository.Files("*.cs", "src/RxRaft.Core").Sum(file => Regex.Count(file.Text, @"\bswitch\s*{")) > 10);

    [Theory]
    [InlineData("x switch { A => 1, B => 2, }", "")]
    [InlineData("s.Role switch { A a when a.B => 1, _ when b => 2, A => f(_ => 3, _ => 4) }", "")]
    [InlineData("(x, y) switch { (A, B) => 1, _ => 2 }", "")]
    [InlineData("x switch { A => 1, _ => throw Unreachable.Case(x) }", "F.cs:2 has a discard without a guard")]
    [InlineData("x switch { A => 1, var y => 2 }", "F.cs:2 has a discard without a guard")]
    [InlineData("x switch { A => y switch { _ => 2 } }", "F.cs:2 has a discard without a guard")]
    [InlineData("f(x) switch { A => 1, _ => 2 }", "F.cs:2 has a discard without a guard")]
    [InlineData("switch (x) { case A: break; }", "F.cs:2 is a switch statement")]
    public void Faulty_switch_expressions_are_found(string match, string faults) =>
        Assert.Equal(faults, string.Join("; ", FindFaults(new SourceFile("F.cs", "// x switch { }\n" + match))));

    private static IEnumerable<string> FindFaults(SourceFile file)
    {
        var code = new SourceFile(file.Path, Regex.Replace(file.Text, "//[^\n]*", ""));      // keeps the line numbers

        return Regex.Matches(code.Text, @"\bswitch\s*[({]").SelectMany(found =>
            found.Value.EndsWith('(') ? [$"{code.At(found.Index)} is a switch statement"]
            : EndsWithTuple(code.Text[..found.Index]) ? []
            : SplitArms(code.Text, found.Index + found.Length).Where(arm => Regex.IsMatch(arm.Text, @"^(_|var \w+)\s*=>"))
                .Select(arm => $"{code.At(arm.At)} has a discard without a guard"));
    }

    private static bool EndsWithTuple(string text) => Regex.IsMatch(text, @"(?<![\w.)\]])\([^()]*\)\s+$");

    /// <summary>Splits a block at its commas, from after the opening brace to the closing one.</summary>
    private static List<(int At, string Text)> SplitArms(string text, int start)
    {
        var arms = new List<(int, string)>();
        var (from, depth, quoted) = (start, 1, false);
        for (var i = start; depth > 0; i++)
        {
            if (text[i] == '"') quoted = !quoted;               // nested strings come in pairs, too
            if (text[i] is '(' or '[' or '{') depth++;
            if (text[i] is ')' or ']' or '}') depth--;
            if (depth > 0 && (depth > 1 || quoted || text[i] != ',')) continue;

            var arm = text[from..i];
            if (!string.IsNullOrWhiteSpace(arm)) arms.Add((from + arm.Length - arm.TrimStart().Length, arm.Trim()));
            from = i + 1;
        }

        return arms;
    }
}
