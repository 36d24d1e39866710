/** The console's entry point in the browser. */

import { render } from 'preact'
import { Shell } from './frame/shell.tsx'

render(<Shell />, document.body)
