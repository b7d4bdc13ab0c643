package text

import "strings"

// Block is what a command has printed on a host.
type Block struct {
	Host string
	// Ending says how the command has ended.
	Ending, Output string
}

// Blocks returns one block for all hosts with the same ending and output. Only the first line of a
// block is not indented, so that no host can speak for another.
func (s Style) Blocks(blocks []Block) string {
	var distinct []Block
	hosts := map[Block][]string{}
	for _, block := range blocks {
		key := Block{Ending: block.Ending, Output: block.Output}
		if hosts[key] == nil {
			distinct = append(distinct, key)
		}
		hosts[key] = append(hosts[key], block.Host)
	}

	var b strings.Builder
	for i, block := range distinct {
		if i > 0 {
			b.WriteString("\n")
		}
		heading := strings.Join(hosts[block], ", ") + ": " + strings.ReplaceAll(block.Ending, "\n", " ")
		b.WriteString(s.Bold(s.hanging(Clean(heading))) + "\n")
		for line := range strings.Lines(block.Output) {
			if line != "\n" {
				b.WriteString("  " + FileLine(strings.TrimSuffix(line, "\n")))
			}
			b.WriteString("\n")
		}
	}
	return b.String()
}
