//go:build !linux && !windows

package desktop

import "errors"

func claimLinks(string, func(string) string) (where string, err error) {
	return "", errors.New("this system opens links only with programs that were installed as a bundle")
}
