// Gives today's signed documents to the readers of the last release, because a center and its sites upgrade separately.
// ../stored has the other direction.
import { LAST_RELEASE } from '../release.ts'
import { ADDED_DOCUMENT_FORMATS } from '../stored/formats/site-additions.ts'
import { SITE_DOCUMENT_FORMATS } from '../stored/formats/site-documents.ts'
import { describeSignedDocuments } from './signed-documents.ts'

describeSignedDocuments(LAST_RELEASE, { ...SITE_DOCUMENT_FORMATS, ...ADDED_DOCUMENT_FORMATS })
