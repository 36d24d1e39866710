/** What --console says, as the server has written it into the page. */

export const IS_READ_ONLY = document.documentElement.dataset['console'] === 'read-only'
