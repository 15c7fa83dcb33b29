// Downloads the .NET runtime. The assemblies come in bundles, because 40 requests would delay the start.
// eng/Site/Bundles.cs describes the format of a bundle.
const engine = fetch('_framework/dotnet.native.wasm', { cache: 'no-cache' });
const assemblies = Promise.all(['libraries', 'reference'].map(readBundle)).then(lists => new Map(lists.flat()));

async function readBundle(bundle) {
  const response = await fetch(`_framework/${bundle}.bin`, { cache: 'no-cache' });
  if (!response.ok) throw new Error(`${response.url}: ${response.status}`);
  const bytes = new Uint8Array(await response.arrayBuffer());
  let end = bytes.indexOf(10) + 1;
  const lengths = JSON.parse(new TextDecoder().decode(bytes.subarray(0, end)));
  return Object.entries(lengths).map(([name, length]) => [name, bytes.subarray(end, end += length)]);
}

let worlds;

// Adds the cores that all worlds but the running ZAB ensemble need. After a failure, the next call tries again.
export const loadWorlds = runtime => worlds ??= readBundle('worlds').then(async files => {
  for (const [name, bytes] of files) {
    (await assemblies).set(name, bytes);
    await (await runtime).INTERNAL.loadLazyAssembly(name);
  }
}).catch(error => {
  worlds = null;
  throw error;
});

export function loadBootResource(type, name) {
  if (type === 'dotnetwasm') return engine;
  if (type !== 'assembly') return undefined;
  // A real Response would copy the bytes through a stream, which delays the start.
  return assemblies.then(files => ({ ok: true, url: name, arrayBuffer: async () => files.get(name) }));
}
