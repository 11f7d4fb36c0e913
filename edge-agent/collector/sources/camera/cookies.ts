// Some cameras start a session with their challenge or a redirect, and reject requests without its cookie. All requests
// of a client go to one origin, so domain and path are not compared.

const MAX_COOKIES = 16
/** Accepts only what a request header can hold. */
const COOKIE = /^([!-:<>-~]+) *=([ -:<-~]{0,4096})(?:;|$)/
const DELETED = /;\s*max-age\s*=\s*(?:0|-\d+)\s*(?:;|$)/i

export class CookieJar {
  readonly #values = new Map<string, string>()

  /** @param headers a response's Set-Cookie headers */
  store(headers: readonly string[] = []): void {
    for (const header of headers) {
      const [, name, value = ''] = COOKIE.exec(header) ?? []
      if (name === undefined) continue
      this.#values.delete(name)
      if (!DELETED.test(header)) this.#values.set(name, value.trim())
    }
    for (const oldest of [...this.#values.keys()].slice(0, -MAX_COOKIES)) this.#values.delete(oldest)
  }

  /** Returns the value of the Cookie header, which is empty if there are no cookies. */
  format(): string {
    return [...this.#values].map(([name, value]) => `${name}=${value}`).join('; ')
  }
}
