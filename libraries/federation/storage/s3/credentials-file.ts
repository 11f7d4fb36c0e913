// Reads keys from an AWS credentials file. Unlike variables, a file can be renewed while a program runs.
import { getErrorMessage } from '#util/errors.ts'
import { readFileBounded } from '#util/files/bounded.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'
import { StorageError } from '../storage-error.ts'

type Variables = Readonly<Record<string, string | undefined>>

const MAX_FILE_BYTES = 2 ** 20
const KEY_LINE = /^(aws_(?:access_key_id|secret_access_key|session_token))\s*[=:]\s*(.*)$/i

/**
 * Adds the keys of the profile AWS_PROFILE in the file AWS_SHARED_CREDENTIALS_FILE to the variables. As in the AWS
 * tools, keys in variables take precedence, and a missing file has no keys.
 */
export async function addKeysFromFile(variables: Variables): Promise<Variables> {
  const { AWS_SHARED_CREDENTIALS_FILE: path, AWS_PROFILE: profile, AWS_ACCESS_KEY_ID: key } = variables
  if (!path || key) return variables
  const text = await readText(path)
  const header = `[${profile?.length ? profile : 'default'}]`
  const keys: Record<string, string> = {}
  let isSelected = false
  for (const line of text.split('\n').map((each) => each.trim())) {
    if (line.startsWith('[')) isSelected = line.startsWith(header)
    const [, name, value = ''] = KEY_LINE.exec(line) ?? []
    if (isSelected && name !== undefined) keys[name.toUpperCase()] = value
  }
  // A token from the environment would not belong to the file's keys.
  return { ...variables, AWS_SESSION_TOKEN: '', ...keys }
}

async function readText(path: string): Promise<string> {
  try {
    return (await readFileBounded(path, MAX_FILE_BYTES).catch(ignoreMissing))?.toString() ?? ''
  } catch (error) {
    const problem = `AWS_SHARED_CREDENTIALS_FILE names ${path}, which cannot be read`
    throw new StorageError('InvalidSettings', `${problem}: ${getErrorMessage(error)}`)
  }
}
