// What a collector needs to log in somewhere: the keys of a Secret, which the kubelet writes as files and renews.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

export interface Secret {
  readonly username?: string | undefined
  readonly password?: string | undefined
  /** PEM, as are the two below. */
  readonly authority?: string | undefined
  readonly certificate?: string | undefined
  readonly key?: string | undefined
}

/** Undefined when it has none of the keys: there is no such Secret. @param folder of its files */
export async function readSecret(folder: string): Promise<Secret | undefined> {
  const keys = ['username', 'password', 'ca.crt', 'tls.crt', 'tls.key']
  const texts = await Promise.all(keys.map(async (key) => await readOptional(join(folder, key))))
  if (texts.every((text) => text === undefined)) return undefined
  const [username, password, authority, certificate, key] = texts
  // Whoever makes a Secret of files has a line's end there.
  return {
    username: username?.trimEnd(),
    password: password?.replace(/\r?\n$/, ''),
    authority,
    certificate,
    key,
  }
}

export async function readOptional(file: string): Promise<string | undefined> {
  try {
    return await readFile(file, 'utf8')
  } catch {
    return undefined
  }
}
