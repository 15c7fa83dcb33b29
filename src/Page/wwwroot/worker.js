// Runs the jobs of Searching/Jobs.cs in a second .NET runtime, so that the web page stays responsive.
import { dotnet } from './_framework/dotnet.js';
import { loadBootResource, loadWorlds } from './runtime.js';

const started = dotnet.withResourceLoader(loadBootResource).create();
const ready = Promise.all([started, loadWorlds(started)])
  .then(([runtime]) => runtime.getAssemblyExports('Reference.Page'))
  .then(exports => exports.Reference.Page.Searching.Jobs);
let latest;

addEventListener('message', async ({ data: { id, name, address } }) => {
  latest = id;
  const report = (kind, text) => postMessage({ id, kind, text });
  try {
    const jobs = await ready;
    if (!name || latest !== id) return;
    if (name === 'search') return report('done', jobs.Search(address, text => report('progress', text)));
    jobs.BeginOdds(address);
    for (let odds; latest === id && (odds = jobs.NextOdds()); await new Promise(resume => setTimeout(resume)))
      report('progress', odds);
  } catch (error) {
    report('failed', error.message);
  }
});
