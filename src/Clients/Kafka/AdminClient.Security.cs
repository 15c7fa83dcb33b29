using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>This part of the class manages ACLs, SCRAM credentials and quotas.</summary>
/// <remarks>Each method throws a <see cref="KafkaException"/> if a broker refuses the request, or a part of it. All ask
/// the controller, so that a question sees the change that came before it.</remarks>
public sealed partial class AdminClient
{
    internal async Task<DescribedAclResource[]> DescribeAclsAsync(AclBindingFilter filter)
    {
        var response = await AskController(Apis.DescribeAcls, filter, _ => false).ConfigureAwait(false);
        ThrowIfError(response.Error, "the ACLs", response.ErrorMessage);
        return response.Resources;
    }

    internal async Task CreateAclsAsync(AclBinding[] acls)
    {
        var response = await AskController(Apis.CreateAcls, new() { Creations = acls }, _ => false)
            .ConfigureAwait(false);
        foreach (var (acl, result) in acls.Zip(response.Results))
            ThrowIfError(result.Error, $"the ACL of {acl.Principal} for {acl.ResourceName}", result.ErrorMessage);
    }

    /// <summary>Returns how many ACLs each filter has removed.</summary>
    internal async Task<int[]> DeleteAclsAsync(AclBindingFilter[] filters)
    {
        var response = await AskController(Apis.DeleteAcls, new() { Filters = filters }, _ => false)
            .ConfigureAwait(false);
        foreach (var (filter, result) in filters.Zip(response.Results))
        {
            ThrowIfError(result.Error, $"the ACLs for {filter.ResourceName}", result.ErrorMessage);
            foreach (var acl in result.Matches)
                ThrowIfError(acl.Error, $"the ACL of {acl.Principal} for {acl.ResourceName}", acl.ErrorMessage);
        }
        return [.. response.Results.Select(result => result.Matches.Length)];
    }

    /// <summary>Returns the mechanisms of one user, or of all. Users without credentials are left out.</summary>
    internal async Task<DescribedScramUser[]> DescribeCredentialsAsync(string? user)
    {
        var response = await AskController(Apis.DescribeUserScramCredentials,
            new() { Users = user is null ? null : [new() { Name = user }] }, _ => false).ConfigureAwait(false);
        ThrowIfError(response.Error, "the credentials", response.ErrorMessage);
        var found = Array.FindAll(response.Results, result => result.Error != ErrorCode.ResourceNotFound);
        foreach (var one in found) ThrowIfError(one.Error, $"the credentials of {one.User}", one.ErrorMessage);
        return found;
    }

    internal async Task AlterCredentialsAsync(AlterUserScramCredentialsRequest request)
    {
        var response = await AskController(Apis.AlterUserScramCredentials, request,
            r => r.Results.Any(user => user.Error == ErrorCode.NotController)).ConfigureAwait(false);
        foreach (var one in response.Results)
            ThrowIfError(one.Error, $"the credentials of {one.User}", one.ErrorMessage);
    }

    /// <summary>Returns the quotas of the entities that have exactly these parts.</summary>
    internal async Task<DescribedQuotas[]> DescribeQuotasAsync(QuotaComponent[] components)
    {
        var response = await AskController(Apis.DescribeClientQuotas, new() { Components = components, Strict = true },
            _ => false).ConfigureAwait(false);
        ThrowIfError(response.Error, "the quotas", response.ErrorMessage);
        return response.Entries ?? [];
    }

    internal async Task AlterQuotasAsync(QuotaAlteration change, bool validateOnly)
    {
        var response = await AskController(Apis.AlterClientQuotas,
            new() { Entries = [change], ValidateOnly = validateOnly }, _ => false).ConfigureAwait(false);
        foreach (var result in response.Entries) ThrowIfError(result.Error, "the quotas", result.ErrorMessage);
    }
}
