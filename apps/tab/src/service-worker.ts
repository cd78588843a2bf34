/**
 * The entry point of `tab-isolation.js`. Tasks need shared memory, which browsers allow only to pages with two response headers.
 * On websites that do not send them, this service worker adds them to the invitation page.
 */
const scope = self as unknown as ServiceWorkerGlobalScope

async function fetchIsolated(request: Request): Promise<Response> {
  const original = await fetch(request)
  if (!original.ok) return original
  const response = new Response(original.body, original)
  response.headers.set('cross-origin-opener-policy', 'same-origin')
  response.headers.set('cross-origin-embedder-policy', 'require-corp')
  return response
}

scope.onfetch = (event): void => {
  if (event.request.url.replace(/[?#].*/, '') === scope.registration.scope)
    event.respondWith(fetchIsolated(event.request))
}
