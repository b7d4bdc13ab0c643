//go:build !linux || !(amd64 || arm64)

package jail

import (
	"errors"

	"gyrum.ai/internal/util/tool"
)

func confined(string, func(tool.Thread)) (dialErr, err error) { return nil, errors.ErrUnsupported }
