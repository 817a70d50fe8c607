using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace RxRaft.Documentation;

/// <summary>The XML documentation of RxRaft's properties and fields, as Markdown.</summary>
internal static class Docstrings
{
    private static readonly ILookup<string, XElement> Members = Directory.GetFiles(AppContext.BaseDirectory, "RxRaft*.xml")
        .SelectMany(file => XDocument.Load(file, LoadOptions.PreserveWhitespace).Descendants("member"))
        .ToLookup(member => member.Attribute("name")!.Value);

    /// <param name="section">Such as <c>summary</c> or <c>remarks</c>.</param>
    /// <returns>One line, which is empty if the member has no such section.</returns>
    public static string Read(MemberInfo member, string section)
    {
        var element = Find($"{(member is FieldInfo ? 'F' : 'P')}:{member.DeclaringType!.FullName}.{member.Name}").Element(section);
        return element is null ? "" : Regex.Replace(Format(element), @"\s+", " ").Trim();
    }

    private static XElement Find(string id)
    {
        var member = Members[id].Single();
        return member.Element("inheritdoc")?.Attribute("cref") is { } source ? Find(source.Value) : member;
    }

    private static string Format(XNode node) => node switch
    {
        XElement { Name.LocalName: "see" } link => $"`{link.FirstAttribute!.Value.Split('(')[0].Split('.')[^1].Split('`')[0]}`",
        XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
        XElement element => string.Concat(element.Nodes().Select(Format)),
        _ => ((XText)node).Value,
    };
}
