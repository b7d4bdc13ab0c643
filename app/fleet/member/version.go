package member

import (
	"errors"
	"fmt"

	"gyrum.ai/engine"
	"gyrum.ai/internal/util/compat"
)

// checkVersion returns an error if the files of a release need a later version of gyrum.
func checkVersion(files map[string]string) error {
	if needed := compat.Needed(files); compat.Before(compat.Current, needed) {
		return errors.New(compat.Refusal(needed, compat.Current))
	}
	return nil
}

// unusable returns the error for a release that the engine cannot open. The release is deleted then, so the error has its first mistake.
func unusable(err error) error {
	if wrong, is := errors.AsType[*engine.CatalogError](err); is && len(wrong.Findings) > 0 {
		return fmt.Errorf("this version of gyrum cannot use the release: %s", wrong.Findings[0])
	}
	return fmt.Errorf("this version of gyrum cannot use the release: %w", err)
}
