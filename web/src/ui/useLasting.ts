import { useEffect, useState } from 'react'

/** Returns whether a condition has held for some time without a break. */
export function useLasting(holds: boolean, ms: number): boolean {
  const [lasted, setLasted] = useState(false)
  useEffect(() => {
    if (!holds) return setLasted(false)
    const timer = setTimeout(() => setLasted(true), ms)
    return () => clearTimeout(timer)
  }, [holds, ms])
  return holds && lasted
}
