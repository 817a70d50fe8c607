namespace RxRaft.Verification;

internal static class Program
{
    private static int Main(string[] args)
    {
        LanguageExtStartup.SkipTypeScan();
        return CommandLine.Run(args, Console.Out, Console.Error);
    }
}
