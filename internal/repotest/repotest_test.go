// Package repotest checks the rules of the repository: layers, links, style, and the index of security claims.
package repotest

// root is the repository's root folder. Each test changes into it with t.Chdir. TestMain must not do that instead:
// the cache of go test would miss the change of folder, and reuse a result although the files have changed.
const root = "../.."
