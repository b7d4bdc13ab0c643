package inventory

import (
	"sync"

	"gyrum.ai/internal/manifest/schema"
)

// Readable defines the fields of a host record that a role can read.
var Readable = sync.OnceValue(func() *schema.Alt {
	record := &schema.Alt{Kind: schema.Map}
	for _, name := range []string{"name", "labels", "machine", "address"} {
		record.Fields = append(record.Fields, *schema.Definitions.Host.Field(name))
	}
	return record
})
