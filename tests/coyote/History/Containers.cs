using Autofac;
using Autofac.Features.ResolveAnything;
using Splat;

namespace History;

public static class Containers
{
    /// <summary>A service counts as initialized before its registration is added.</summary>
    [Bug("autofac/Autofac/issues/1073")]
    public static async Task Autofac_resolves_an_unregistered_type_in_two_tasks()
    {
        var builder = new ContainerBuilder();
        builder.RegisterSource(new AnyConcreteTypeNotAlreadyRegisteredSource());
        using var container = builder.Build();
        var services = await Task.WhenAll(Task.Run(container.Resolve<Service>), Task.Run(container.Resolve<Service>));
        Assert.NotSame(services[0], services[1]);
    }

    /// <summary>The resolver skips a singleton that is still being constructed.</summary>
    [Bug("reactiveui/splat/issues/1462")]
    public static async Task Splat_disposes_a_singleton_that_it_has_created()
    {
        var resolver = new ModernDependencyResolver();
        Service? created = null;
        resolver.RegisterLazySingleton(() => created = new Service());
        await Task.WhenAll(Task.Run(Resolve), Task.Run(resolver.Dispose));
        Assert.True(created is null or { IsDisposed: true });

        void Resolve()
        {
            try { resolver.GetService<Service>(); }
            catch (ObjectDisposedException) { }
        }
    }

    public sealed class Service : IDisposable
    {
        public bool IsDisposed { get; private set; }

        public void Dispose() => IsDisposed = true;
    }
}
