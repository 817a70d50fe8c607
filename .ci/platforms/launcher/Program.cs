// Stands in for `dotnet` on a platform of which only the runtime packs are at hand.
// `dotnet X.dll [ARGUMENTS]` runs a program, such as a test project, that was built for any platform.
using System.Reflection;
using System.Runtime.InteropServices;
using System.Runtime.Loader;
using System.Text.Json.Nodes;

var path = Path.GetFullPath(args[0]);
var folder = Path.GetDirectoryName(path)!;

// The program must see its own settings and files, not those of this launcher.
var settings = JsonNode.Parse(File.ReadAllText(Path.ChangeExtension(path, "runtimeconfig.json")))!["runtimeOptions"]!["configProperties"];
foreach (var (name, value) in settings?.AsObject() ?? []) AppContext.SetData(name, $"{value}");
AppContext.SetData("APP_CONTEXT_BASE_DIRECTORY", folder + Path.DirectorySeparatorChar);
AppContext.SetData("APP_CONTEXT_DEPS_FILES", Path.ChangeExtension(path, "deps.json"));
var framework = $"{AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")}".Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
var libraries = framework.Concat(Directory.GetFiles(folder, "*.dll")).DistinctBy(Path.GetFileName);
AppContext.SetData("TRUSTED_PLATFORM_ASSEMBLIES", string.Join(Path.PathSeparator, libraries));
if (OperatingSystem.IsWindows()) Environment.SetEnvironmentVariable("DOTNET_HOST_PATH", Environment.ProcessPath);

var resolver = new AssemblyDependencyResolver(path);
AssemblyLoadContext.Default.Resolving += (context, name) =>
    resolver.ResolveAssemblyToPath(name) is { } file ? context.LoadFromAssemblyPath(file) : null;

// On musl, the resolver was seen to choose the SQLite for glibc.
string ForThisPlatform(string file) => file.Replace("/runtimes/linux-x64/", $"/runtimes/{RuntimeInformation.RuntimeIdentifier}/");
AssemblyLoadContext.Default.ResolvingUnmanagedDll += (_, name) =>
    resolver.ResolveUnmanagedDllToPath(name) is { } file ? NativeLibrary.Load(ForThisPlatform(file)) : 0;
var assembly = AssemblyLoadContext.Default.LoadFromAssemblyPath(path);
Assembly.SetEntryAssembly(assembly);

var main = assembly.EntryPoint!;
return main.Invoke(null, BindingFlags.DoNotWrapExceptions, null, main.GetParameters() is [] ? [] : [args[1..]], null) as int?
    ?? Environment.ExitCode;
