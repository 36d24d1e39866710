/** A `ref` callback that focuses the element when it mounts. */
export function focused(element: HTMLElement | null): void {
  element?.focus()
}
