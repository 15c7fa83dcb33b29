global using LoginKeys = Reference.Broker.Logins.LoginKeys;
global using LoginReader = Reference.Broker.Logins.LoginReader;
global using LoginSettings = Reference.Broker.Logins.LoginSettings;
