// Reads connection credentials from a mounted Secret, whose files the kubelet keeps up to date.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

export interface Secret {
  readonly username?: string | undefined
  readonly password?: string | undefined
  /** The CA certificate. This field, `certificate` and `key` are PEM-encoded. */
  readonly authority?: string | undefined
  readonly certificate?: string | undefined
  readonly key?: string | undefined
}

export const SECRET_KEYS = ['username', 'password', 'ca.crt', 'tls.crt', 'tls.key']

/** Returns undefined if the directory has none of the keys, which means that the Secret is missing. */
export async function readSecret(dir: string): Promise<Secret | undefined> {
  const texts = await Promise.all(SECRET_KEYS.map(async (key) => await readOptional(join(dir, key))))
  return texts.every((text) => text === undefined) ? undefined : toSecret(texts)
}

/** `texts` are in the order of SECRET_KEYS. */
export function toSecret(texts: readonly (string | undefined)[]): Secret {
  const [username, password, authority, certificate, key] = texts
  // Secrets created from files usually end with a newline.
  return {
    username: username?.trimEnd(),
    password: password?.replace(/\r?\n$/, ''),
    authority,
    certificate,
    key,
  }
}

export async function readOptional(file: string): Promise<string | undefined> {
  return await readFile(file, 'utf8').catch(() => undefined)
}
