/** The value of --console, which the server writes into the page. */

export const IS_READ_ONLY = document.documentElement.dataset['console'] === 'read-only'
