import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Instant;
import java.time.ZoneId;
import java.util.HashMap;
import org.opensearch.common.time.DateFormatter;
import org.opensearch.common.time.DateMathParser;

/** Resolves each input line with the parser that OpenSearch uses for the bounds of a range. */
public class ResolveDates {
    public static void main(String[] args) {
        long nowMs = Long.parseLong(args[0]);
        var parsers = new HashMap<String, DateMathParser>();
        var output = new StringBuilder();
        new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> {
            String[] cells = line.split("\t", -1);
            var parser = parsers.computeIfAbsent(
                cells[0], format -> DateFormatter.forPattern(format).toDateMathParser());
            ZoneId zone = cells[3].isEmpty() ? null : ZoneId.of(cells[3]);
            try {
                Instant time = parser.parse(cells[1], () -> nowMs, cells[2].equals("up"), zone);
                int nanos = time.getNano() % 1_000_000;
                output.append("=" + time.toEpochMilli() + (nanos == 0 ? "" : "+" + nanos) + "\n");
            } catch (RuntimeException error) {
                output.append("=!\n");
            }
        });
        System.out.print(output);
    }
}
