using Examples.Leases;

new Lease().Explore(Console.Out);
new CarelessLease().Explore(Console.Out);
