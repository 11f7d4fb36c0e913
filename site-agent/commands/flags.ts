// The flags of a site's commands.

export interface SiteFlags {
  stateFolder?: string
}

export interface JoinFlags extends SiteFlags {
  trust: string
  dataset?: string[]
  policy?: string
  name?: string
  namespace?: string[]
  label?: string[]
  host: string
  port: string
  tlsFolder?: string
  tokensFolder?: string
}
