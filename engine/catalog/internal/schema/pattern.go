// Package schema keeps the import path of the one type of engine/internal/manifest/schema that importers can reach, through catalog.OwnType.
package schema

import "gyrum.ai/engine/internal/manifest/schema"

// Pattern is a regular expression of a definition.
type Pattern schema.Pattern

// Match reports whether a text matches.
func (p *Pattern) Match(s string) bool { return (*schema.Pattern)(p).Match(s) }

// UnmarshalJSON implements json.Unmarshaler.
func (p *Pattern) UnmarshalJSON(raw []byte) error { return (*schema.Pattern)(p).UnmarshalJSON(raw) }
