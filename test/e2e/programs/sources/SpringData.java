// Uses a repository of Spring Data OpenSearch. The argument is the address of a data node.
import java.util.List;
import java.util.stream.StreamSupport;
import org.opensearch.data.client.orhlc.ClientConfiguration;
import org.opensearch.data.client.orhlc.OpenSearchRestTemplate;
import org.opensearch.data.client.orhlc.RestClients;
import org.springframework.data.annotation.Id;
import org.springframework.data.annotation.Version;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Sort;
import org.springframework.data.elasticsearch.annotations.Document;
import org.springframework.data.elasticsearch.annotations.Field;
import org.springframework.data.elasticsearch.annotations.FieldType;
import org.springframework.data.elasticsearch.annotations.Query;
import org.springframework.data.elasticsearch.repository.ElasticsearchRepository;
import org.springframework.data.elasticsearch.repository.support.ElasticsearchRepositoryFactory;

public class SpringData {
  @Document(indexName = "spring-books")
  public record Book(
      @Id String id,
      @Field(type = FieldType.Text) String title,
      @Field(type = FieldType.Keyword) String author,
      @Field(type = FieldType.Integer) int year,
      @Version Long version) {}

  public interface Books extends ElasticsearchRepository<Book, String> {
    @Query("{\"match\": {\"title\": \"?0\"}}")
    List<Book> withWord(String word);

    List<Book> findByAuthor(String author);

    List<Book> findByYearBetween(int first, int last);

    long countByAuthor(String author);

    void deleteByAuthor(String author);
  }

  public static void main(String[] args) throws Exception {
    try (var client = RestClients.create(ClientConfiguration.create(args[0])).rest()) {
      var factory = new ElasticsearchRepositoryFactory(new OpenSearchRestTemplate(client));
      Books books = factory.getRepository(Books.class);
      save(books);
      find(books);
      replace(books);
      delete(books);
    }
  }

  static void save(Books books) {
    Steps.step("save", () -> books.save(new Book("1", "Dune", "Herbert", 1965, null)).title());
    var others = List.of(
        new Book("2", "Dune Messiah", "Herbert", 1969, null),
        new Book("3", "Emma", "Austen", 1815, null),
        new Book("4", "Persuasion", "Austen", 1817, null),
        new Book("5", "Solaris", "Lem", 1961, null));
    Steps.step("saveAll", () -> titles(books.saveAll(others)));
  }

  static void find(Books books) {
    Steps.step("findById", () -> books.findById("3").orElseThrow().title());
    Steps.step("findById of an unknown ID", () -> books.findById("9").isPresent());
    Steps.step("count", books::count);
    Steps.step("findAll", () -> titles(books.findAll()));
    var page = PageRequest.of(1, 2, Sort.by("year").descending());
    Steps.step("sorted page", () -> books.findAll(page).map(Book::title).getContent());
    Steps.step("@Query", () -> titles(books.withWord("dune")));
    Steps.step("findByAuthor", () -> titles(books.findByAuthor("Austen")));
    Steps.step("findByYearBetween", () -> titles(books.findByYearBetween(1900, 1965)));
    Steps.step("countByAuthor", () -> books.countByAuthor("Herbert"));
  }

  static void replace(Books books) {
    Steps.step("newer @Version", () -> {
      books.save(new Book("1", "Dune, revised", "Herbert", 1965, 7L));
      Book stored = books.findById("1").orElseThrow();
      return stored.version() + " " + stored.title();
    });
    Steps.step("older @Version", () -> {
      try {
        return books.save(new Book("1", "Dune, draft", "Herbert", 1965, 6L));
      } catch (RuntimeException error) {
        if (!(error + " " + error.getCause()).contains("version_conflict")) throw error;
        return "conflict, " + books.findById("1").orElseThrow().title();
      }
    });
  }

  static void delete(Books books) {
    Steps.step("deleteByAuthor", () -> {
      books.deleteByAuthor("Austen");
      return titles(books.findAll());
    });
    Steps.step("deleteById", () -> {
      books.deleteById("5");
      return titles(books.findAll());
    });
    Steps.step("deleteAll", () -> {
      books.deleteAll();
      return books.count();
    });
  }

  static List<String> titles(Iterable<Book> books) {
    return StreamSupport.stream(books.spliterator(), false).map(Book::title).sorted().toList();
  }
}
