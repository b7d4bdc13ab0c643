//go:build !linux || !(amd64 || arm64)

package jail

import "errors"

func confined(string, func()) (dialErr, err error) { return nil, errors.ErrUnsupported }
