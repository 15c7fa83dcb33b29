using System.Diagnostics.CodeAnalysis;
using Reference.Hosting;
using Reference.Hosting.Patterns;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Transactions;

/// <summary>Handles ListTransactions. Requests with a regex run one at a time, so they occupy at most one
/// thread.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no handle to free.")]
internal sealed class TransactionSearch(TransactionHost host, IClock clock)
{
    private readonly SemaphoreSlim _turn = new(1);

    public async Task<ListTransactionsResponse> ListAsync(ListTransactionsRequest request)
    {
        if (request.TransactionalIdPattern is not { Length: > 0 } pattern)
            return TransactionViews.List(request, await host.ReportAsync().ConfigureAwait(false));

        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            var response = TransactionViews.List(request, await host.ReportAsync().ConfigureAwait(false));
            response.Transactions =
                [.. new ClientPattern(pattern).Filter(response.Transactions, t => t.TransactionalId, clock)];
            return response;
        }
        catch (FormatException)
        {
            return new() { Error = ErrorCode.InvalidRegularExpression };
        }
        finally
        {
            _turn.Release();
        }
    }
}
