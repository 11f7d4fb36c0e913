import { createContext } from 'react'

/** Whether the pages show a folder's kept runs, which have no models or profiles to link to. */
export const IsFolder = createContext(false)
