import { useEffect } from 'preact/hooks'

/** Listens to an event of the window while the component is mounted. Only the `listener` of the first render is used. */
export function useWindowEvent<E extends Event>(type: string, listener: (event: E) => void): void {
  useEffect(() => {
    addEventListener(type, listener as EventListener)
    return () => removeEventListener(type, listener as EventListener)
  }, [])
}
