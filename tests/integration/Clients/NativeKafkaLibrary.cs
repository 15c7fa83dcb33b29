using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Reference.Integration.Clients;

/// <summary>Makes Confluent.Kafka load the librdkafka library that comes from NuGet, instead of an older version
/// installed on the system.</summary>
/// <remarks>The package contains two builds of librdkafka. The first one needs <c>libsasl2.so.3</c>, but Debian has
/// <c>libsasl2.so.2</c>. Without this class, .NET would then silently load an older librdkafka of the system. The
/// second build needs no SASL library, and lacks only Kerberos.</remarks>
internal static class NativeKafkaLibrary
{
    private const string WithoutSasl = "centos8-librdkafka.so";

    [ModuleInitializer]
    internal static void RegisterResolver()
    {
        if (OperatingSystem.IsLinux())
            NativeLibrary.SetDllImportResolver(typeof(Confluent.Kafka.Library).Assembly, Resolve);
    }

    private static nint Resolve(string name, Assembly assembly, DllImportSearchPath? searchPath) =>
        name == "librdkafka" && NativeLibrary.TryLoad(WithoutSasl, assembly, searchPath, out var library) ? library : 0;
}
