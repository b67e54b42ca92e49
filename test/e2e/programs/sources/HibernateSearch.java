// Uses the standalone mapper of Hibernate Search. The argument is the address of a data node.
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.hibernate.search.engine.backend.types.Aggregable;
import org.hibernate.search.engine.backend.types.Projectable;
import org.hibernate.search.engine.backend.types.Sortable;
import org.hibernate.search.engine.search.aggregation.AggregationKey;
import org.hibernate.search.engine.search.query.dsl.SearchQueryWhereStep;
import org.hibernate.search.mapper.pojo.mapping.definition.annotation.*;
import org.hibernate.search.mapper.pojo.standalone.mapping.SearchMapping;
import org.hibernate.search.mapper.pojo.standalone.session.SearchSession;

public class HibernateSearch {
  @SearchEntity
  @Indexed(index = "hibernate-books")
  public record Book(
      @DocumentId Integer id,
      @FullTextField(projectable = Projectable.YES) String title,
      @KeywordField(aggregable = Aggregable.YES) String author,
      @GenericField(sortable = Sortable.YES) Integer pages,
      @GenericField(sortable = Sortable.YES, projectable = Projectable.YES) ZonedDateTime added) {}

  static final List<Book> BOOKS = List.of(
      new Book(1, "Dune", "Herbert", 412, time("12:00+01:00[Europe/Vienna]")),
      new Book(2, "Dune Messiah", "Herbert", 256, time("13:00+09:00[Asia/Tokyo]")),
      new Book(3, "Emma", "Austen", null, time("09:00-05:00[America/New_York]")));

  public static void main(String[] args) {
    var builder = SearchMapping.builder(AnnotatedTypeSource.fromClasses(Book.class))
        .property("hibernate.search.backend.hosts", args[0])
        .property("hibernate.search.indexing.plan.synchronization.strategy", "sync");
    try (var mapping = builder.build(); var session = mapping.createSession()) {
      Steps.step("schema validation", () -> {
        mapping.scope(Book.class).schemaManager().validate();
        return "passed";
      });
      try (var writer = mapping.createSession()) {
        BOOKS.forEach(writer.indexingPlan()::add);
      }
      find(session);
      summarize(session);
      Steps.step("delete", () -> {
        try (var writer = mapping.createSession()) {
          writer.indexingPlan().delete(BOOKS.get(2));
        }
        return titles(session).where(f -> f.matchAll()).sort(f -> f.field("pages").desc())
            .fetchAllHits();
      });
      Steps.step("purge", () -> {
        session.workspace().purge();
        session.workspace().refresh();
        return count(session);
      });
    }
  }

  static void find(SearchSession session) {
    Steps.step("count", () -> count(session));
    Steps.step("match", () ->
        titles(session).where(f -> f.match().field("title").matching("dune")).fetchHits(10));
    Steps.step("ZonedDateTime", () -> session.search(Book.class)
        .select(f -> f.field("added", ZonedDateTime.class))
        .where(f -> f.id().matching(1)).fetchHits(10));
    Steps.step("range of times", () -> titles(session)
        .where(f -> f.range().field("added").atLeast(time("11:00Z[Europe/London]")))
        .sort(f -> f.field("added")).fetchHits(10));
    Steps.step("scores with a sort", () -> session.search(Book.class)
        .select(f -> f.composite().from(f.field("title", String.class), f.score())
            .as((title, score) -> String.format(Locale.ROOT, "%s %.2f", title, score)))
        .where(f -> f.match().field("title").matching("dune"))
        .sort(f -> f.field("pages")).fetchHits(10));
    Steps.step("sort with a missing value", () -> titles(session).where(f -> f.matchAll())
        .sort(f -> f.field("pages").desc().missing().use(300)).fetchHits(10));
  }

  static void summarize(SearchSession session) {
    AggregationKey<Map<String, Long>> authors = AggregationKey.of("authors");
    Steps.step("facet", () -> titles(session).where(f -> f.matchAll())
        .aggregation(authors, f -> f.terms().field("author", String.class))
        .fetch(0).aggregation(authors));
    Steps.step("highlight", () -> session.search(Book.class).select(f -> f.highlight("title"))
        .where(f -> f.match().field("title").matching("messiah")).fetchHits(10));
    Steps.step("scroll", () -> {
      var found = new ArrayList<String>();
      var query = titles(session).where(f -> f.matchAll());
      try (var scroll = query.sort(f -> f.field("pages").desc().missing().last()).scroll(2)) {
        for (var page = scroll.next(); page.hasHits(); page = scroll.next()) {
          found.addAll(page.hits());
        }
      }
      return found;
    });
  }

  static SearchQueryWhereStep<?, ?, String, ?, ?> titles(SearchSession session) {
    return session.search(Book.class).select(f -> f.field("title", String.class));
  }

  static long count(SearchSession session) {
    return titles(session).where(f -> f.matchAll()).fetchTotalHitCount();
  }

  static ZonedDateTime time(String timeOfDay) {
    return ZonedDateTime.parse("2026-03-01T" + timeOfDay);
  }
}
