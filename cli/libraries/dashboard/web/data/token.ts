import { TOKEN_PARAMETER } from '#dashboard/api.ts'
import { tryCall } from '#util/attempt.ts'

const KEY = 'tributary-token'

/** Moves the token from the address to storage, so that links and screenshots do not contain it. */
export function createTokenStore(): () => string {
  let fromAddress = ''
  const take = (): void => {
    const token = new URLSearchParams(location.hash.slice(1)).get(TOKEN_PARAMETER)
    if (token === null) return
    fromAddress = token
    tryCall(() => localStorage.setItem(KEY, token))
    history.replaceState(history.state, '', location.pathname + location.search)
  }
  take()
  // Pasting a new address into an open tab changes only the fragment, which does not reload the page.
  addEventListener('hashchange', take)
  return () => {
    const token = tryCall(() => localStorage.getItem(KEY)) ?? fromAddress
    // fetch() throws for other characters in a header, which would look like a lost connection.
    return /^[\x21-\x7e]+$/.test(token) ? token : 'none'
  }
}
