// Converts between the architecture names of Node.js and those of OCI and Debian.

export type Architecture = 'amd64' | 'arm64'

const fromNode: Readonly<Record<string, Architecture>> = { x64: 'amd64', arm64: 'arm64' }

export function toImageArchitecture(nodeArchitecture: string): Architecture {
  const architecture = fromNode[nodeArchitecture]
  if (architecture === undefined) {
    throw new Error(`processor architecture "${nodeArchitecture}": images are built for x64 and arm64 only`)
  }
  return architecture
}

export function toNodeArchitecture(architecture: Architecture): 'x64' | 'arm64' {
  return architecture === 'amd64' ? 'x64' : 'arm64'
}
