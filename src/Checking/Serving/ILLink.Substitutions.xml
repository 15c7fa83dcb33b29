<!-- A trimmed program can't check a user's protocol, so these files would only add to our own page's download. -->
<linker>
  <assembly fullname="Reference.Checking">
    <resource name="icon.svg" action="remove" />
    <resource name="play.css" action="remove" />
    <resource name="protocol.css" action="remove" />
    <resource name="protocol.js" action="remove" />
    <resource name="site.css" action="remove" />
  </assembly>
</linker>
